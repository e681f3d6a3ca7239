package io.bowline.raft;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.multigroup.OpenGroups;
import io.bowline.raft.multigroup.OpenGroups.Replica;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.transport.Transport;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntConsumer;

/**
 * Opens many groups concurrently, but no faster than they find leaders. Opening all of them at once
 * would overload the host, delay heartbeats and cause repeated elections.
 *
 * <p>Thread-safe.
 */
final class PacedGroupOpener {
  private static final long LOOK_NANOS = 20_000_000L;

  private static final int AT_ONCE = 8;

  /** Opening pauses while this many recently opened groups have no leader. */
  private static final int MOST_ELECTING = 32;

  private final NodeId self;
  private final NodeEnvironment environment;
  private final Transport transport;
  private final OpenGroups openGroups;
  private final Function<GroupId, CompletableFuture<String>> opening;
  private final IntConsumer progress;
  private final Map<GroupId, CompletableFuture<String>> problems = new TreeMap<>();
  private final AtomicInteger ended = new AtomicInteger();

  // Guarded by this.
  private final Deque<GroupId> waiting;
  private final StartupElectionTracker unsettled;
  private int begun;

  /** {@code opening} opens one group. Its result is an error message, or empty on success. */
  PacedGroupOpener(
      NodeId self,
      NodeEnvironment environment,
      Transport transport,
      OpenGroups openGroups,
      Collection<GroupId> groups,
      Function<GroupId, CompletableFuture<String>> opening,
      IntConsumer progress) {
    this.self = self;
    this.environment = environment;
    this.transport = transport;
    this.openGroups = openGroups;
    this.opening = opening;
    this.progress = progress;
    this.unsettled =
        new StartupElectionTracker(this::hasLeader, this::reachesQuorum, environment.nanoTime());
    this.waiting = new ArrayDeque<>(groups);
    groups.forEach(group -> problems.put(group, new CompletableFuture<>()));
  }

  /** Starts opening the groups, and returns the future result of each. */
  Map<GroupId, CompletableFuture<String>> begin() {
    tick();
    return problems;
  }

  private synchronized void tick() {
    long now = environment.nanoTime();
    int electing = unsettled.electing(now);
    while (!waiting.isEmpty() && begun - ended.get() < AT_ONCE && electing < MOST_ELECTING) {
      GroupId group = waiting.remove();
      begun++;
      electing++;
      unsettled.add(group, now);
      var unused = opening.apply(group).thenAccept(problem -> end(group, problem));
    }
    if (!waiting.isEmpty()) {
      Runnable unused = environment.schedule(now + LOOK_NANOS, this::tick);
    }
  }

  private boolean hasLeader(GroupId group) {
    Replica node = openGroups.replica(group);
    return node != null && node.runtime().view().leader() != null;
  }

  private boolean reachesQuorum(GroupId group) {
    Replica node = openGroups.replica(group);
    if (node == null) {
      return false;
    }
    List<Member> voters =
        node.runtime().membership().members().stream().filter(one -> one.role().votes()).toList();
    return 2 * voters.stream().filter(one -> answers(one.id(), node)).count() > voters.size();
  }

  /** Returns whether the host is responding, even if it has not opened the group yet. */
  private boolean answers(NodeId other, Replica asker) {
    try {
      return other.equals(self) || transport.isAnsweredBy(other);
    } catch (RuntimeException | Error e) {
      asker.runtime().threw("the transport", e);
      return false;
    }
  }

  private void end(GroupId group, String problem) {
    try {
      progress.accept(ended.incrementAndGet());
    } finally {
      Objects.requireNonNull(problems.get(group)).complete(problem);
    }
  }

  /**
   * Fails the groups that are still queued. Called when the host closes, because its timers then
   * stop.
   */
  synchronized void stop() {
    waiting.forEach(
        group -> Objects.requireNonNull(problems.get(group)).complete("the host was closed"));
    waiting.clear();
  }
}
