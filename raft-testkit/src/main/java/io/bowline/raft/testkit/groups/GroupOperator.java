package io.bowline.raft.testkit.groups;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupsOutcome;
import io.bowline.raft.RaftAdmin;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated operator that destroys and recreates groups and moves replicas between hosts. It runs
 * one operation at a time and retries each step until it succeeds. Sometimes a request stalls in
 * the network and arrives after later steps have superseded it.
 */
final class GroupOperator {
  private static final long SECOND = 1_000_000_000L;

  private final MultiGroupCluster world;
  private final Prng random;
  private boolean isBusy;

  GroupOperator(MultiGroupCluster world) {
    this.world = world;
    this.random = world.simulation.random("operator");
  }

  boolean isBusy() {
    return isBusy;
  }

  void destroyOne() {
    ReferenceGroup group = choose();
    if (group != null) {
      isBusy = true;
      stall(
          any(group.slots),
          admin -> admin.create(group.id, group.initial()),
          () -> {
            group.isGoing = true;
            destroy(group, List.copyOf(group.slots), () -> make(group));
          });
    }
  }

  /** Moves a replica of a random group to a host that has none. */
  void moveOne() {
    ReferenceGroup group = choose();
    if (group != null && world.hosts.size() > group.slots.size()) {
      List<SimulatedHost> free =
          world.hosts.stream().filter(on -> !group.slots.contains(on.slot)).toList();
      int from = any(group.slots);
      int to = any(free).slot;
      isBusy = true;
      FoundingId founding = Objects.requireNonNull(group.founding);
      stall(
          to,
          admin -> admin.destroy(group.id, founding, List.of(Names.id(to))),
          () -> join(group, from, to));
    }
  }

  private void join(ReferenceGroup group, int from, int to) {
    group.slots.add(to);
    insist(
        admin -> admin.join(group.id, Names.id(to)),
        () -> {
          world.stalled.release();
          replace(group, from, to);
        });
  }

  /**
   * Usually starts a request whose messages are lost until the next step is done. The request would
   * change nothing now, but would undo that step if it were obeyed afterwards.
   */
  private void stall(
      int target,
      Function<GroupAdmin, CompletableFuture<GroupsOutcome<NodeId>>> request,
      Runnable then) {
    if (random.nextInt(4) == 0) {
      then.run();
      return;
    }
    // Every other host sends it, because a request is forgotten when its sender crashes.
    for (SimulatedHost sender : world.hosts) {
      RaftNode<?, ?> node = sender.node(MultiGroupCluster.EVERYWHERE);
      if (node != null && sender.slot != target) {
        GroupAdmin admin = node.admin().within(Duration.ofSeconds(30)).groups();
        var unused = world.stalled.start(() -> request.apply(admin)).thenAccept(this::countRefusal);
      }
    }
    // Hosts order two requests only if they start more than a nonce's lifetime apart.
    world.after(3 * SECOND, "the operator abandons a request", then);
  }

  private void countRefusal(GroupsOutcome<NodeId> outcome) {
    boolean refused =
        outcome.problems().values().stream().anyMatch(text -> text.startsWith("stale request"));
    world.simulation.marks().hitIf(refused, MultiGroupCoverage.STALE_REQUEST_REFUSED);
  }

  private @Nullable ReferenceGroup choose() {
    ReferenceGroup group = any(List.copyOf(world.groups.values()));
    boolean areFounded =
        group.founding != null
            && world.group(MultiGroupCluster.EVERYWHERE).founding != null
            && world.hosts.stream().allMatch(host -> host.hasBootstrapped);
    return areFounded && !isBusy && !group.id.equals(MultiGroupCluster.EVERYWHERE) ? group : null;
  }

  private <T> T any(List<T> of) {
    return of.get(random.nextInt(of.size()));
  }

  /**
   * Replaces a member at an expected membership index. Without the index, retrying a change that
   * had already succeeded would be refused as invalid.
   */
  private void replace(ReferenceGroup group, int from, int to) {
    long[] read = {0};
    world.simulation.marks().hitIf(group.rests, MultiGroupCoverage.CHANGE_OF_A_GROUP_AT_REST);
    this.<MembershipOutcome>repeat(
        () -> {
          requirePresent(group, to);
          List<Integer> leaders = world.leaders(group);
          RaftAdmin admin = leaders.isEmpty() ? null : admin(any(leaders), group.id);
          return admin == null
              ? null
              : admin.at(read[0]).replace(Names.id(from), Names.id(to), Names.address(to));
        },
        outcome -> {
          if (outcome instanceof MembershipOutcome.Conflict conflict) {
            read[0] = conflict.index();
          }
          return outcome instanceof MembershipOutcome.Done;
        },
        () -> destroy(group, List.of(from), () -> moved(group, from)));
  }

  private void moved(ReferenceGroup group, Integer from) {
    group.slots.remove(from);
    isBusy = false;
    world.simulation.marks().hit(MultiGroupCoverage.MEMBER_MOVED_TO_ANOTHER_HOST);
  }

  /**
   * Destroys replicas and often restarts one of their hosts, to check that recovery does not revive
   * them.
   */
  private void destroy(ReferenceGroup group, List<Integer> slots, Runnable then) {
    FoundingId founding = Objects.requireNonNull(group.founding);
    insist(
        admin -> admin.destroy(group.id, founding, slots.stream().map(Names::id).toList()),
        () -> {
          world.stalled.release();
          SimulatedHost host = world.hosts.get(any(slots));
          if (random.nextBoolean() && host.running() != null) {
            host.crash();
            world.after(0, "starts", host::start);
          }
          world.after(
              5 * SECOND,
              "check replicas destroyed",
              () -> {
                slots.forEach(slot -> requireGone(group, slot));
                then.run();
              });
        });
  }

  private void requirePresent(ReferenceGroup group, int slot) {
    SimulatedHost.Running running = world.hosts.get(slot).running();
    if (running != null
        && running.directory != null
        && !running.directory.groups().contains(group.id)) {
      throw world.simulation.failure(
          "REPLICA_STAYS", Names.id(slot) + " has lost its new replica of " + group.id);
    }
  }

  private void requireGone(ReferenceGroup group, int slot) {
    SimulatedHost.Running running = world.hosts.get(slot).running();
    if (running != null
        && running.directory != null
        && running.directory.groups().contains(group.id)) {
      throw world.simulation.failure(
          "DESTROYED_STAYS", Names.id(slot) + " revived its destroyed replica of " + group.id);
    }
  }

  private void make(ReferenceGroup before) {
    ReferenceGroup next = new ReferenceGroup(world.simulation, before.id, before.slots);
    next.isGoing = true;
    world.groups.put(next.id, next);
    insist(
        admin -> admin.create(next.id, next.initial()),
        () -> {
          next.isGoing = false;
          isBusy = false;
          world.simulation.marks().hit(MultiGroupCoverage.GROUP_MADE_ANEW);
        });
  }

  /** Retries a request through random hosts until all its targets have completed it. */
  private void insist(
      Function<GroupAdmin, CompletableFuture<GroupsOutcome<NodeId>>> wish, Runnable then) {
    this.<GroupsOutcome<NodeId>>repeat(
        () -> {
          RaftAdmin admin = admin(any(world.hosts).slot, MultiGroupCluster.EVERYWHERE);
          return admin == null ? null : wish.apply(admin.groups());
        },
        GroupsOutcome::isDone,
        then);
  }

  private @Nullable RaftAdmin admin(int slot, GroupId group) {
    RaftNode<?, ?> node = world.hosts.get(slot).node(group);
    return node == null ? null : node.admin().within(Duration.ofSeconds(1));
  }

  /**
   * Retries every three seconds until done. {@code attempt} returns null if no node is available.
   */
  private <T> void repeat(
      Supplier<@Nullable CompletableFuture<T>> attempt, Predicate<T> isDone, Runnable then) {
    CompletableFuture<T> outcome = attempt.get();
    world.after(
        3 * SECOND,
        "operator checks outcome",
        () -> {
          if (outcome != null && outcome.isDone() && isDone.test(outcome.join())) {
            then.run();
          } else {
            repeat(attempt, isDone, then);
          }
        });
  }
}
