package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.testkit.checks.calls.FaultableDatabase;
import io.bowline.raft.testkit.checks.coverage.LeadershipTransferCoverage;
import io.bowline.raft.testkit.checks.leader.LeadershipTransferChecks;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Requests leadership transfers and checks that each outcome is timely and accurate.
public final class LeadershipTransferOperator implements SimulatedNetwork.Observer {
  private static final long POLL_NANOS = 150_000_000L;
  private static final long GRACE_NANOS = 250_000_000L;

  /// One transfer request to one node process.
  public final class Transfer {
    private final SimulatedNode machine;
    private final ProcessLifetime life;
    private final @Nullable NodeId to;
    private final long requestedAt = simulation.now();
    private final long termBefore;
    private final int timeoutNowCountBefore;
    private long runsSince = requestedAt;
    private @Nullable TransferOutcome outcome;

    private Transfer(SimulatedNode machine, ProcessLifetime life, @Nullable NodeId to) {
      this.machine = machine;
      this.life = life;
      this.to = to;
      this.termBefore = machine.checks().durable().ballot().term();
      this.timeoutNowCountBefore = timeoutNowCount();
    }

    /// Returns how many TimeoutNow messages the node has sent to the transfer's target.
    private int timeoutNowCount() {
      return to != null && cluster.has(to)
          ? checks.timeoutNowCount(machine.slot(), cluster.slot(to))
          : 0;
    }

    /// Returns the outcome, or null if it is pending or the node crashed first.
    public @Nullable TransferOutcome outcome() {
      return outcome;
    }

    public boolean isEnded() {
      return outcome != null || life.isDead();
    }

    @Override
    public String toString() {
      return "the transfer from "
          + cluster.id(machine.slot())
          + " to "
          + (to == null ? "any voter" : to)
          + " requested at "
          + requestedAt / 1e9
          + " s";
    }
  }

  private final Cluster cluster;
  private final Simulation simulation;
  private final LeadershipTransferChecks checks;
  private final List<Transfer> open = new ArrayList<>();

  /// For each node, the latest term in which it released its lease.
  private final long[] releasedIn;

  LeadershipTransferOperator(Cluster cluster, ConfiguredNodeLimits[] bounds) {
    this.cluster = cluster;
    this.releasedIn = new long[bounds.length];
    this.simulation = cluster.simulation();
    this.checks =
        new LeadershipTransferChecks(
            simulation, cluster.protocol(), bounds, this::hasTransferReason);
  }

  /// Asks a node to transfer leadership to `to`, or to the best voter if that is null. Returns null
  /// if the node is down.
  public @Nullable Transfer request(int slot, @Nullable NodeId to) {
    SimulatedNode machine = cluster.node(slot);
    RaftNode<?, ?> node = machine.node();
    ProcessLifetime life = machine.life();
    if (node == null || life == null) {
      return null;
    }
    Transfer transfer = new Transfer(machine, life, to);
    open.add(transfer);
    simulation.run(() -> {
      CompletableFuture<?> _ =
          (to == null ? node.admin().transfer() : node.admin().transfer(to))
              .whenComplete((reported, thrown) -> {
                if (!life.isDead()) {
                  simulation.world(
                      simulation.now(),
                      slot,
                      "operator receives " + reported,
                      () -> checkOutcome(transfer, reported, thrown));
                }
              });
    });
    checkDeadline(transfer);
    return transfer;
  }

  /// Returns whether no transfer request is pending.
  boolean isIdle() {
    return open.stream().allMatch(Transfer::isEnded);
  }

  /// Returns whether a node in one of the slots has recently declined leadership.
  public boolean anyDeclinesLeadership(List<Integer> slots) {
    return slots.stream().anyMatch(checks::declinesLeadership);
  }

  /// Returns whether a voter in one of the slots has a higher priority than the leader.
  public boolean leaderWouldYieldTo(List<Integer> slots) {
    Membership members = cluster.protocol().members().committed();
    int leader = cluster.leaderSlot();
    return members != null
        && leader >= 0
        && LeadershipTransferChecks.hasHigherPriorityVoter(
            members, leader, voter -> isOneOf(slots, voter));
  }

  /// Whether the voter runs on one of the given machines. The data directory ID must match as well
  /// as the node ID, because a voter that lost its disk may have been succeeded on the same machine
  /// by a learner with the same node ID.
  private boolean isOneOf(List<Integer> slots, Member voter) {
    return slots.contains(cluster.slot(voter.id()))
        && cluster.protocol().bootstrap().replicaExists(voter);
  }

  private boolean hasTransferReason(int slot) {
    SimulatedNode machine = cluster.node(slot);
    FaultableDatabase<?, ?> database = cluster.service().database(slot);
    return machine.isShuttingDown()
        || (database != null
            && (database.isCorrupt() || database.hasStopped() || database.isOutOfDiskSpace()))
        || hasFailedSnapshot(machine.node())
        || isDelayedByFault(machine)
        || open.stream().anyMatch(transfer -> transfer.machine == machine && !transfer.isEnded());
  }

  /// Whether the node's latest snapshot failed. Only a copy of a database is marked as a peer's. A
  /// status request would change the run and end too late.
  private static boolean hasFailedSnapshot(@Nullable RaftNode<?, ?> node) {
    return node != null
        && EnvironmentInjector.failuresOf(node).current().stream()
            .map(FailureTracker.Failure::work)
            .anyMatch(work -> work == Work.PEER_SNAPSHOT || work == Work.SNAPSHOT);
  }

  private static boolean isDelayedByFault(SimulatedNode machine) {
    SimulatedEnvironment world = machine.environment();
    return machine.pauses().isActive()
        || machine.userCode().misbehaves()
        || (world != null && world.hasBlockedTask());
  }

  @Override
  public void sent(int from, int to, Message message) {
    checks.sent(from, to, message);
    if (message instanceof Message.Release && releasedIn[from] < message.term()) {
      releasedIn[from] = message.term();
      cluster.operators().readByLease(from);
    }
    if (message instanceof Message.Release || message instanceof Message.TimeoutNow) {
      cluster.faultFreePhases().onLeadershipTransfer();
      simulation
          .marks()
          .hitIf(
              message instanceof Message.TimeoutNow && cluster.node(from).isShuttingDown(),
              LeadershipTransferCoverage.HANDED_OVER_AT_CLOSE);
    }
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    checks.received(from, to, fromTheDead, message);
    if (message instanceof Message.TimeoutNow && message.term() == simulation.marks().newestTerm) {
      cluster.faultFreePhases().onLeadershipTransfer();
    }
  }

  /// Polls a transfer, which must end within an election timeout plus an allowance for clock drift
  /// and scheduling.
  private void checkDeadline(Transfer transfer) {
    if (transfer.isEnded()) {
      open.remove(transfer);
      return;
    }
    SimulatedNode machine = transfer.machine;
    transfer.runsSince = isDelayedByFault(machine) ? simulation.now() : transfer.runsSince;
    long limitNanos = machine.settings().electionTimeoutNanos() * 11 / 10 + GRACE_NANOS;
    if (simulation.now() - transfer.runsSince > limitNanos) {
      throw simulation.failure(
          "TRANSFER_ENDS_IN_TIME", transfer + " has no outcome after " + limitNanos / 1e9 + " s");
    }
    simulation.world(
        simulation.now() + POLL_NANOS, machine.slot(), "operator", () -> checkDeadline(transfer));
  }

  private void checkOutcome(
      Transfer transfer, @Nullable TransferOutcome reported, @Nullable Throwable thrown) {
    if (reported == null) {
      throw simulation.failure("THREE_OUTCOMES", transfer + " completed exceptionally: " + thrown);
    }
    transfer.outcome = reported;
    if (!isAccurate(transfer, reported)) {
      throw simulation.failure(
          "TRANSFER_IS_TRUE", transfer + " reported an incorrect outcome: " + reported);
    }
  }

  private boolean isAccurate(Transfer transfer, TransferOutcome reported) {
    if (reported instanceof TransferOutcome.Done done) {
      simulation.marks().hit(LeadershipTransferCoverage.TRANSFER_DONE);
      return cluster.wire().leaderOf(done.term()) == Names.slot(done.leader())
          && done.term() > transfer.termBefore
          && !done.leader().equals(cluster.id(transfer.machine.slot()))
          && (transfer.to == null || transfer.to.equals(done.leader()));
    }
    if (reported instanceof TransferOutcome.Refused no) {
      return isAccurate(transfer, no.reason());
    }
    simulation.marks().hit(LeadershipTransferCoverage.TRANSFER_UNKNOWN);
    return true;
  }

  private boolean isAccurate(Transfer transfer, TransferOutcome.Reason reason) {
    NodeId to = transfer.to;
    int slot = transfer.machine.slot();
    Marks marks = simulation.marks();
    marks.hitIf(
        reason == TransferOutcome.Reason.RUNNING,
        LeadershipTransferCoverage.TRANSFER_WHILE_ONE_RUNS);
    return switch (reason) {
      case SELF -> cluster.id(slot).equals(to);
      case UNKNOWN_MEMBER, NOT_A_VOTER -> {
        marks.hit(LeadershipTransferCoverage.TRANSFER_OF_A_BAD_TARGET);
        yield to == null || wasNoVoter(slot, to, transfer.requestedAt);
      }
      case NOT_REACHED, NOT_CAUGHT_UP -> {
        marks.hitIf(
            simulation.now() > transfer.requestedAt + GRACE_NANOS,
            LeadershipTransferCoverage.TRANSFER_GIVEN_UP);
        yield transfer.timeoutNowCount() == transfer.timeoutNowCountBefore;
      }
      case NOT_LEADER -> transfer.timeoutNowCount() == transfer.timeoutNowCountBefore;
      case RUNNING, OVERTAKEN, NOT_SERVED -> true;
    };
  }

  /// Returns whether `id` was not a voter in some membership that the node may have used since the
  /// given time.
  private boolean wasNoVoter(int slot, NodeId id, long since) {
    List<Membership> all = new ArrayList<>(cluster.protocol().members().since(since));
    Optional.ofNullable(cluster.node(slot).checks().effectiveMembership()).ifPresent(all::add);
    return all.isEmpty()
        || cluster.operators().mayHaveRemovedVoter(slot, id)
        || all.stream()
            .anyMatch(members -> !rolesOf(members, id).equals(List.of(Member.Role.VOTER)));
  }

  private static List<Member.Role> rolesOf(Membership members, NodeId id) {
    return members.members().stream()
        .filter(member -> member.id().equals(id))
        .map(Member::role)
        .toList();
  }
}
