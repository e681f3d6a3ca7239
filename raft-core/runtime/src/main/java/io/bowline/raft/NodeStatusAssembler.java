package io.bowline.raft;

import io.bowline.raft.MemberStatus.Replication;
import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.ServingProblem;
import io.bowline.raft.model.AutopilotStatus;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.observe.HealthState;
import io.bowline.raft.runtime.observe.NodeObserver;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.state.StateStore;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Builds a [NodeStatus] from the state of the core and the runtime.
record NodeStatusAssembler(
    NodeRuntime runtime,
    CoreStatus core,
    long nowNanos,
    RaftConfig config,
    @Nullable AutopilotStatus autopilot) {

  /// A member's problem as its leader sees it.
  private record Trouble(String code, String text) {}

  NodeStatus status() {
    // Read the halt reason before the applied index. In the opposite order, the node could apply
    // more entries and halt between the two reads, and the status would show a halted node with an
    // outdated applied index.
    String haltReason = runtime.haltedBecause();
    // The core keeps its last role after a halt, but the node no longer leads or follows anyone.
    boolean isHalted = haltReason != null;
    NodeRole role = isHalted ? NodeRole.FOLLOWER : core.role();
    return new NodeStatus(
        core.self(),
        role,
        core.term(),
        isHalted ? null : core.leader(),
        core.last().index(),
        core.durableIndex(),
        core.commitIndex(),
        runtime.lastApplied(),
        core.membershipIndex(),
        core.effective(),
        role == NodeRole.LEADER
            ? core.effective().members().stream().map(this::member).toList()
            : List.of(),
        runtime.removedAt(),
        runtime.bootstrapStatus(),
        snapshots(),
        service(),
        runtime.observer().incarnation(),
        haltReason,
        core.last().term());
  }

  private ServiceStatus service() {
    NodeObserver observer = runtime.observer();
    NodeObserver.CommitTimes times = observer.commitTimes();
    Optional<HealthState.Problem> problem = Optional.ofNullable(observer.problem());
    StateStore.Losses losses = runtime.store().losses();
    Duration sinceLoss = Duration.ofNanos(Math.max(0, nowNanos - losses.lastNanos()));
    return new ServiceStatus(
        problem.map(HealthState.Problem::description),
        observer.sessionCount(),
        runtime.refusals().totals().stream()
            .map(sum -> new ServiceStatus.Refused(sum.reason(), sum.count(), sum.last()))
            .toList(),
        times.count(),
        Duration.ofNanos(times.nanos()),
        observer.applicationLevel(),
        config,
        runtime.comparator().differences(),
        runtime.guard().failures().current().stream().map(this::failure).toList(),
        Optional.ofNullable(autopilot),
        runtime.comparator().versionDifferences(),
        problem.map(HealthState.Problem::code),
        losses.count(),
        losses.count() == 0 ? Optional.empty() : Optional.of(sinceLoss));
  }

  private ServiceStatus.Failure failure(FailureTracker.Failure failure) {
    Duration duration = Duration.ofNanos(Math.max(0, nowNanos - failure.sinceNanos()));
    return new ServiceStatus.Failure(
        failure.name(), duration, failure.attempts(), failure.lastError());
  }

  private MemberStatus member(Member member) {
    return core.peers().stream()
        .filter(peer -> member.is(peer.to()))
        .findFirst()
        .map(peer -> follower(member, peer))
        .orElseGet(() -> leader(member));
  }

  private MemberStatus leader(Member member) {
    Optional<Trouble> trouble = trouble(core.leaderProblem());
    return new MemberStatus(
        member,
        true,
        Optional.of(Duration.ZERO),
        core.durableIndex(),
        runtime.lastApplied(),
        0,
        0,
        Replication.LEADER,
        Optional.empty(),
        trouble.map(Trouble::text),
        storesEntries(core.leaderProblem()),
        trouble.map(Trouble::code));
  }

  private MemberStatus follower(Member member, CoreStatus.Replication peer) {
    Optional<CoreStatus.Condition> condition = Optional.ofNullable(peer.condition());
    Optional<Duration> sinceResponse =
        condition.map(last -> Duration.ofNanos(Math.max(0, nowNanos - last.heardNanos())));
    boolean alive =
        sinceResponse.filter(ago -> ago.compareTo(config.electionTimeout()) < 0).isPresent();
    // The progress of a lost data directory says nothing about the node that now has its ID.
    boolean hasLostData = !alive && peer.unexpectedIncarnation() != null;
    long matchIndex = hasLostData ? 0 : peer.matchIndex();
    long lag = core.last().index() - matchIndex;
    Optional<Trouble> trouble =
        alive ? condition.flatMap(last -> trouble(last, peer)) : unresponsiveReason(member, peer);
    return new MemberStatus(
        member,
        alive,
        sinceResponse,
        matchIndex,
        hasLostData ? 0 : condition.map(CoreStatus.Condition::applied).orElse(0L),
        lag,
        lag == 0 ? 0 : runtime.logBytesFrom(matchIndex + 1),
        Replication.valueOf(peer.state().toUpperCase(Locale.ROOT)),
        runtime.snapshots().inProgress().stream()
            .filter(
                work -> work.kind() == SnapshotWork.Kind.SENDING && member.id().equals(work.peer()))
            .findFirst(),
        trouble.map(Trouble::text),
        alive && storesEntries(peer.problem()),
        trouble.map(Trouble::code));
  }

  private static Optional<Trouble> trouble(
      CoreStatus.Condition condition, CoreStatus.Replication peer) {
    if (condition.stateLost()) {
      return Optional.of(
          new Trouble(
              "state_lost",
              "the member's state is corrupt or lost; it is waiting for a snapshot from the leader"));
    }
    Optional<Trouble> current = trouble(peer.problem());
    return current.isPresent() || condition.lostUpTo() == 0
        ? current
        : Optional.of(
            new Trouble(
                "entries_lost",
                "the member lost acknowledged entries up to index "
                    + condition.lostUpTo()
                    + ", and the leader sent them again. Its disk was restored from a snapshot, or"
                    + " does not honour fsync: see docs/operations/copies.md"));
  }

  private static Optional<Trouble> trouble(@Nullable ServingProblem problem) {
    return problem == null || problem == ServingProblem.CATCHING_UP
        ? Optional.empty()
        : Optional.of(new Trouble(problem.code(), "the member " + problem.description()));
  }

  private static boolean storesEntries(@Nullable ServingProblem problem) {
    return problem == null || problem.storesEntries();
  }

  private Optional<Trouble> unresponsiveReason(Member member, CoreStatus.Replication peer) {
    Incarnation other = peer.unexpectedIncarnation();
    return other == null
        ? Optional.ofNullable(runtime.handshakeFailure(member.id()))
            .map(text -> new Trouble("handshake_failed", text))
        : Optional.of(
            new Trouble(
                "other_incarnation",
                "a node with a different data directory (another incarnation, "
                    + other
                    + ") is using this member's ID. Autopilot replaces the member with that node;"
                    + " without autopilot, replace the member yourself"));
  }

  private SnapshotStatus snapshots() {
    SnapshotProgress progress = runtime.snapshots();
    SnapshotProgress.Newest newest = progress.newest();
    SnapshotStatus.Newest newestStatus = null;
    if (newest != null) {
      newestStatus =
          new SnapshotStatus.Newest(
              newest.index(),
              newest.bytes(),
              Duration.ofNanos(nowNanos - newest.atNanos()),
              Duration.ofNanos(newest.tookNanos()));
    }
    return new SnapshotStatus(
        newestStatus, runtime.logBytes(), progress.inProgress(), progress.databaseBytes());
  }
}
