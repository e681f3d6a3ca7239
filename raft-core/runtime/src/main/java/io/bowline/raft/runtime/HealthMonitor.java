package io.bowline.raft.runtime;

import io.bowline.raft.core.Input;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.apply.ApplyPipeline;
import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.log.LogWriter;
import io.bowline.raft.runtime.observe.HealthState;
import io.bowline.raft.runtime.observe.NoLeaderWarningTimer;
import io.bowline.raft.runtime.observe.NodeObserver;
import io.bowline.raft.runtime.peer.PeerAddresses;
import io.bowline.raft.runtime.request.ApplyDelayEstimator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Updates [HealthState] after each iteration of the node's event loop, and reports changes. A
/// timer wakes the loop when a log write or the state machine would count as stalled, so that an
/// otherwise idle node notices too.
///
/// Owned by the Raft stage.
final class HealthMonitor {
  private final long electionTimeoutNanos;
  private final HealthState health;
  private final ApplyPipeline apply;
  private final ApplyDelayEstimator delayEstimator;
  private final LogWriter writer;
  private final DeadlineTimer timer;
  private final NodeObserver observer;
  private final PeerAddresses peers;
  private final NodeSetup setup;
  private final NoLeaderWarningTimer leaderless;
  private volatile HealthState.@Nullable Problem reportedProblem = HealthState.Problem.NO_LEADER;
  private volatile boolean awaitsApply;

  /// What the core was last told about the state machine.
  private boolean reportedOverloaded;

  /// Creates a monitor for a node that is not serving yet.
  ///
  /// @param raftStage queues a task for the Raft stage, from any thread
  /// @param describeVoters supplies the details for the warning that no leader is known
  HealthMonitor(
      NodeSetup setup,
      ApplyPipeline apply,
      ApplyDelayEstimator delayEstimator,
      LogWriter writer,
      Consumer<Runnable> raftStage,
      NodeObserver observer,
      PeerAddresses peers,
      Supplier<List<String>> describeVoters) {
    this.setup = setup;
    this.electionTimeoutNanos = setup.core().electionTimeoutNanos();
    this.health = new HealthState(electionTimeoutNanos);
    this.apply = apply;
    this.delayEstimator = delayEstimator;
    this.writer = writer;
    // The timer needs no action: firing it runs a loop iteration, and every iteration checks
    // health.
    this.timer = new DeadlineTimer(setup.environment(), raftStage, () -> {});
    this.observer = observer;
    this.peers = peers;
    this.leaderless =
        new NoLeaderWarningTimer(
            electionTimeoutNanos,
            seconds -> observer.onLeaderless(seconds, describeVoters.get(), peers.isVoter()));
  }

  void setLeaderKnown(boolean known) {
    health.setLeaderKnown(known);
  }

  void onRemoved() {
    health.onRemoved();
    apply.watches().close();
  }

  /// A successor is not ready until the removal of its predecessor commits. Otherwise all nodes
  /// would be ready while the group lacks a voter, and an orchestrator would stop one more.
  void onMembershipCommitted(Peer self, Membership membership) {
    boolean isReplacing = membership.members().stream().anyMatch(member -> precedes(member, self));
    health.setReplacing(isReplacing);
    // A membership from before this replica joined may list a replica that has since left in order.
    if (isReplacing && membership.members().stream().anyMatch(member -> member.is(self))) {
      apply.onReplacingLostVoter();
    }
    health.setLevelTooOld(
        membership.settings().applicationLevel() < setup.core().oldestApplicationLevel());
  }

  private static boolean precedes(Member member, Peer self) {
    return member.id().equals(self.id())
        && member.incarnation() != null
        && !member.is(self)
        && member.role().votesOutgoing();
  }

  void setHostUnready(boolean active) {
    health.setHostUnready(active);
  }

  void setOutvoted(boolean active) {
    health.setOutvoted(active);
  }

  void setSeparateGroup(boolean active) {
    health.setSeparateGroup(active);
  }

  void setContradicted(boolean active) {
    health.setContradicted(active);
  }

  void setDiskSpaceAvailable(boolean available) {
    if (!available) {
      observer.onDiskFull();
    }
    health.setDiskSpaceAvailable(available);
  }

  /// Re-evaluates health. Called after each loop iteration.
  void check(long nowNanos, CoreDriver core) {
    // Ask to be woken before reading the applied index. Otherwise progress just after the read
    // could go unnoticed.
    awaitsApply = true;
    recordWriteProgress(nowNanos);
    recordApplyProgress(nowNanos);
    health.setCaughtUp(apply.lastApplied() >= core.startupCatchUpIndex() && !apply.isRecovering());
    health.setCommitStalled(core.isCommitStalled());
    HealthState.Problem problem = health.problem(nowNanos);
    awaitsApply =
        problem == HealthState.Problem.APPLY_STUCK || problem == HealthState.Problem.BEHIND;
    reportIfChanged(problem);
    timer.fireBy(health.nextCheckNanos(nowNanos));
    if (problem == HealthState.Problem.DISK_STALLED) {
      // The end of a save or an idle block wakes nothing, and a quiescent group has no other timer.
      timer.fireBy(nowNanos + setup.core().heartbeatNanos());
    }
    if (apply.isBatching()) {
      // If the leader falls silent, nothing else may wake a learner to apply its backlog.
      timer.fireBy(nowNanos + electionTimeoutNanos);
    }
    long nextWarning = leaderless.check(health.lacksLeader(), nowNanos);
    if (nextWarning != DeadlineTimer.NEVER
        && !peers.isVoter()) { // a voter needs no extra timer: its election timer wakes the loop
      timer.fireBy(nextWarning);
    }
  }

  private void recordWriteProgress(long nowNanos) {
    boolean isWriting = writer.isWriting();
    long progress = writer.progress();
    health.recordWriteProgress(isWriting, progress, writer.isSavingLogEnd() ? 2 : 1, nowNanos);
  }

  private void recordApplyProgress(long nowNanos) {
    apply.reportProgress(health, nowNanos);
  }

  /// Returns the input that tells the core of a change in the state machine's load, or null.
  @Nullable Input checkStateMachineLoad(long nowNanos) {
    recordApplyProgress(nowNanos);
    boolean overloaded =
        health.isApplyStuck(nowNanos)
            || delayEstimator.isOverloaded(nowNanos, electionTimeoutNanos);
    if (overloaded == reportedOverloaded) {
      return null;
    }
    reportedOverloaded = overloaded;
    return new Input.StateMachineOverloaded(overloaded);
  }

  private void reportIfChanged(HealthState.@Nullable Problem problem) {
    if (problem != reportedProblem) {
      reportedProblem = problem;
      apply.watches().setServing(problem == null);
      if (problem == null) {
        setup.host().load().serving().add(setup.group());
      } else {
        setup.host().load().serving().remove(setup.group());
      }
      observer.onHealthChanged(problem);
    }
  }

  /// Whether the last check found no problem that affects reads. A node that replaces a lost
  /// replica, or waits for a raise or for its host's placed groups, is up to date. It is unready
  /// only so that an orchestrator stops no other node. Thread-safe.
  boolean answersReads() {
    HealthState.Problem problem = reportedProblem;
    return problem == null
        || problem == HealthState.Problem.LEVEL_TOO_OLD
        || problem == HealthState.Problem.REPLACING
        || problem == HealthState.Problem.PLACED_GROUPS;
  }

  /// Whether the node is unhealthy until the state machine makes progress. If so, the apply stage
  /// must wake the event loop after applying entries, so that health is checked again. Thread-safe.
  boolean awaitsApply() {
    return awaitsApply;
  }

  /// Marks the node as permanently not serving.
  void stop() {
    timer.cancel();
    awaitsApply = false;
    health.onStopped();
    reportIfChanged(HealthState.Problem.ENDED);
  }
}
