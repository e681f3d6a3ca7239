package io.bowline.raft.runtime.observe;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.Effect;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeEventListener.LeaderView;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.transport.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Publishes a node's state changes to the log, the metrics, event subscribers, the user's listener
/// and the transport, and keeps the latest values for status queries.
///
/// Updated by the Raft stage, except where a method says otherwise. Each field has a single writer,
/// and the accessors may be called from any thread.
public final class NodeObserver {
  /// The number and the sum of the sampled latencies from append to commit.
  public record CommitTimes(long count, long nanos) {}

  private final GroupId group;
  private final Transport transport;
  private final RaftStorage storage;
  private final NodeEventListener listener;
  private final NodeMetrics metrics;
  private final int applicationLevel;
  private final UserCodeGuard guard;
  private final GuardedLogger log;
  private final EventFeed feed;

  private volatile LeaderView view = LeaderView.NONE;
  private volatile HealthState.@Nullable Problem problem = HealthState.Problem.NO_LEADER;
  private volatile CommitTimes commitTimes = new CommitTimes(0, 0);
  private volatile long quiescencePeriod;
  private volatile int sessionCount;

  /// The flight recorder event that lasts while no leader is known.
  private TimedEvent election = TimedEvent.NONE;

  private long lastTermWithLeader;
  private boolean removed;

  public NodeObserver(
      GroupId group,
      Transport transport,
      RaftStorage storage,
      GuardedEnvironment environment,
      NodeEventListener listener,
      NodeMetrics metrics,
      int applicationLevel) {
    this.group = group;
    this.transport = transport;
    this.storage = storage;
    this.listener = listener;
    this.metrics = metrics;
    this.applicationLevel = applicationLevel;
    this.guard = environment.guard();
    this.log = environment.log(NodeObserver.class);
    this.feed = new EventFeed(environment);
    guard.logContext().term(storage.ballot().term());
    storage.onCleanup(error -> guard.failures().update(Work.LOG_CLEANUP, error));
  }

  // ---- status

  /// The node's event stream.
  public EventFeed events() {
    return feed;
  }

  /// Returns 0 while the node is active. While it is quiescent (idle, without heartbeats), returns
  /// how many times it has become so, which lets a caller detect that it was active between two
  /// calls.
  public long quiescencePeriod() {
    return quiescencePeriod;
  }

  /// The number of open sessions as of the last applied entry.
  public int sessionCount() {
    return sessionCount;
  }

  /// Why the node is not serving, or null if it is.
  public HealthState.@Nullable Problem problem() {
    return problem;
  }

  /// Describes the [#problem], or returns null if there is none.
  public @Nullable String notServingReason() {
    HealthState.Problem current = problem;
    return current == null ? null : current.description();
  }

  /// Whether the node would serve if its host's placed groups were ignored. An outvoted replica
  /// counts too, because its group has its vote, and nothing may replace it automatically.
  public boolean isReplicaHealthy() {
    HealthState.Problem current = problem;
    return current == null
        || current == HealthState.Problem.PLACED_GROUPS
        || current == HealthState.Problem.OUTVOTED;
  }

  /// Commit latency, sampled once per replication round while this node leads.
  public CommitTimes commitTimes() {
    return commitTimes;
  }

  /// Queries the file system for free space; [Long#MAX_VALUE] if it is unknown.
  public long usableBytes() {
    return storage.usableBytes();
  }

  /// This replica's incarnation (the ID of its data directory).
  public Incarnation incarnation() {
    return storage.identity().incarnation();
  }

  /// The highest application level (version of the user's commands) that this process supports.
  public int applicationLevel() {
    return applicationLevel;
  }

  public LeaderView view() {
    return view;
  }

  public void setQuiescencePeriod(long period) {
    quiescencePeriod = period;
  }

  /// Records the number of open client sessions. Called by the apply stage.
  public void setSessionCount(int count) {
    sessionCount = count;
  }

  public void recordCommitLatency(long nanos) {
    metrics.recordCommitLatency(nanos);
    CommitTimes before = commitTimes;
    commitTimes = new CommitTimes(before.count() + 1, before.nanos() + nanos);
  }

  // ---- startup and shutdown

  /// Reports that the group's bootstrap has completed. Called by the handshake stage.
  ///
  /// @param given this node's own list, whose addresses bootstrap does not compare
  public void onBootstrapped(Membership initial, Membership given) {
    log.routine("group bootstrap is complete on this node", "founding", FoundingId.of(initial));
    Incarnation self = storage.identity().incarnation();
    if (initial.members().stream().noneMatch(member -> self.equals(member.incarnation()))) {
      return; // This replica joins later, and the initial members may have moved since.
    }
    for (Member stored : initial.members()) {
      Member listed = given.member(stored.id());
      if (listed != null && !listed.address().equals(stored.address())) {
        log.warn(
            null,
            "bootstrap has stored the address %s for %s, but this node's list gave %s"
                    .formatted(stored.address(), stored.id(), listed.address())
                + ". If other machines cannot reach the stored address, correct it before a"
                + " restart; see docs/operations/members.md#change-an-address");
      }
    }
  }

  /// Reports the core's initial state. Called by the thread that creates the core, before the Raft
  /// stage steps it.
  public void onCoreStarted(CoreStatus core) {
    RecoveryReport recovery = storage.report();
    long compacted = storage.log().before().index();
    long last = core.last().index();
    log.routine(
        last == 0 && core.term() == 0 ? "started" : "resumed",
        "members",
        core.effective().describe(),
        "log",
        last == compacted ? "empty after " + last : (compacted + 1) + " to " + last,
        "committed",
        core.commitIndex(),
        "segmentsRead",
        recovery.segments(),
        "tornBytes",
        recovery.tornBytes(),
        "findings",
        recovery.findings().isEmpty() ? null : recovery.findings());
    metrics.setTerm(core.term());
    metrics.setMemberCount(core.effective().members().size());
    election = metrics.begin(TimedEvent.Kind.ELECTION);
    listener.membershipChanged(core.effective());
  }

  /// Reports that the node has stopped; from now on it appears as a follower without a leader.
  /// `haltReason` describes the failure, or is null after a normal close.
  public void onStopped(@Nullable String haltReason, @Nullable Throwable cause, long lastApplied) {
    if (haltReason != null) {
      metrics.setHalted(true);
      log.error(cause, "node halted: " + haltReason, "health", HealthState.Problem.ENDED.code());
      feed.publish(RaftEvent.Kind.HEALTH, "halted: " + haltReason);
    } else {
      log.info("stopped", "applied", lastApplied);
    }
    metrics.setLeadership(false, false);
    listener.roleChanged(NodeRole.FOLLOWER, view.term(), null);
  }

  // ---- leadership

  /// Reports a change of role, term or known leader.
  public void onRoleChanged(Effect.RoleChanged change, @Nullable String leaderAddress) {
    LeaderView before = view;
    view = new LeaderView(change.role(), change.term(), change.leader(), leaderAddress);
    guard.logContext().term(change.term());
    // A quiet start ends with the first leader, and only that node logs the election.
    if (change.role() == NodeRole.LEADER) {
      guard.logContext().setQuietStart(false);
    } else {
      guard.failures().clear(Work.PEER_SNAPSHOT); // only a leader retries it
    }
    log.routine("role changed", "role", change.role(), "leader", change.leader());
    if (change.leader() != null) {
      guard.logContext().setQuietStart(false);
    }
    updateLeadershipMetrics(before, view);
    feed.publish(
        RaftEvent.Kind.LEADERSHIP,
        change.role().name().toLowerCase(Locale.ROOT)
            + " in term "
            + change.term()
            + ", leader "
            + (change.leader() == null ? "unknown" : change.leader()));
    listener.roleChanged(change.role(), change.term(), change.leader());
  }

  private void updateLeadershipMetrics(LeaderView before, LeaderView after) {
    boolean leading = after.role() == NodeRole.LEADER;
    metrics.setTerm(after.term());
    metrics.setLeadership(leading, after.leader() != null);
    if (after.leader() != null && (before.leader() == null || before.term() != after.term())) {
      // Regaining contact with the leader of the same term is not an election.
      metrics.countElections(after.term() == lastTermWithLeader ? 0 : 1);
      lastTermWithLeader = after.term();
      election.end(after.term(), leading ? 1 : 0);
      election = TimedEvent.NONE;
    } else if (after.leader() == null && before.leader() != null) {
      election = metrics.begin(TimedEvent.Kind.ELECTION);
    }
  }

  public void setLeaderAddress(@Nullable String address) {
    LeaderView before = view;
    view = new LeaderView(before.role(), before.term(), before.leader(), address);
  }

  public void onTransferStarted(String reason) {
    log.info("starting leadership transfer: " + reason);
    feed.publish(RaftEvent.Kind.LEADERSHIP, "starting leadership transfer: " + reason);
  }

  /// Warns that no leader is known. `voters` describes the connection to each other voter.
  public void onLeaderless(long seconds, List<String> voters, boolean isVoter) {
    List<String> details = new ArrayList<>(voters);
    if (!isVoter) {
      details.add("this node is not a voter");
    }
    details.add("see docs/operations/no-leader.md");
    log.warn(
        null,
        "no leader for " + seconds + " s: " + String.join("; ", details),
        "health",
        HealthState.Problem.NO_LEADER.code());
  }

  // ---- membership

  public void onMembershipChanged(long index, Membership membership) {
    log.info("members changed", "index", index, "members", membership.describe());
    metrics.setMemberCount(removed ? 0 : membership.members().size());
    listener.membershipChanged(membership);
    feed.publish(
        RaftEvent.Kind.MEMBERSHIP,
        "index " + index + ": " + String.join(", ", membership.describe()));
  }

  /// Reports the removal. This node's view of the group is frozen now, so it is withdrawn.
  public void onRemoved(long index) {
    removed = true;
    metrics.setMemberCount(0);
    log.info(
        "this node was removed from group "
            + group
            + " at index "
            + index
            + ": it no longer serves requests and can be stopped; see "
            + "docs/operations/members.md");
    listener.removed(index);
    feed.publish(RaftEvent.Kind.MEMBERSHIP, "this node was removed at index " + index);
  }

  // ---- health

  /// Asks the transport to close the connections to a peer that sent an invalid message or stopped
  /// responding. Groups share those connections, so they stay open if the peer is silent only in
  /// this group and still responds in others.
  public void resetStreams(Effect.Reset reset) {
    Peer peer = reset.peer();
    guard.call(
        "the transport",
        () -> {
          boolean close = !reset.isSilent() || !transport.isAnsweredBy(peer.id());
          log.warn(
              null,
              "streams to "
                  + peer.id()
                  + (close ? " are being reset: " : " stay open for other groups: ")
                  + reset.reason(),
              "peer",
              peer);
          if (close) {
            transport.reset(group, peer, reset.reason());
          }
        });
  }

  /// Reports a message that contradicts entries committed on this node (durability.md rule P4).
  public void onContradiction(String reason) {
    log.error(
        null,
        "the group is unhealthy: "
            + reason
            + "; see docs/operations/diverged.md#conflicting-histories");
  }

  public void onDiskFull() {
    warn(
        "the disk has no space for the log or the database; proposals are refused until "
            + "space is freed");
  }

  /// Called by the apply stage when only a leader's snapshot can restore the state machine.
  public void onStateLost() {
    warn(
        "the log cannot rebuild the state, and no local snapshot can either; waiting for a snapshot "
            + "from the leader");
  }

  /// Reports that a follower's disk has gone back in time.
  public void onEntriesLost(Effect.EntriesLost loss) {
    String text =
        loss.peer().id()
            + " has lost acknowledged entries: it had stored index "
            + loss.acknowledged()
            + ", and its log now ends at "
            + loss.lastIndex()
            + ". They are being sent again; see docs/operations/copies.md";
    warn(text);
    metrics.countFollowerLosses(1);
    feed.publish(RaftEvent.Kind.DISK, text);
  }

  /// Warns that a new replica will apply old commands with the current code.
  public void onMinSnapshotIndexDropped(Effect.MinSnapshotIndexDropped dropped) {
    warn(
        "a fresh snapshot cannot be written or sent to "
            + dropped.peer().id()
            + ", so it will replay older commands. Once it has caught up, run bowline doctor"
            + " --compare-state");
  }

  /// Warns that a link may be too slow for the largest commands.
  public void onSlowEntry(Effect.SlowEntry slow) {
    warn(
        slow.to().id()
            + " has not acknowledged an entry of "
            + slow.bytes()
            + " bytes within an election timeout: if the link is slow, lower maxCommandBytes"
            + " or raise electionTimeout");
  }

  /// Reports why the node is not serving, or with null that it is serving.
  public void onHealthChanged(HealthState.@Nullable Problem current) {
    if (current != null) {
      logProblem(current);
    }
    boolean diskProblem =
        current == HealthState.Problem.DISK_FULL || current == HealthState.Problem.DISK_STALLED;
    problem = current;
    feed.publish(
        diskProblem ? RaftEvent.Kind.DISK : RaftEvent.Kind.HEALTH,
        current == null ? "serving" : "not serving: " + current.description());
    boolean serving = current == null;
    metrics.setServing(serving);
    guard.call("the transport", () -> transport.health(group, serving));
    listener.serving(serving);
  }

  private void logProblem(HealthState.Problem current) {
    String message = "not serving: " + current.description();
    switch (current) {
      case DISK_STALLED, APPLY_STUCK, COMMIT_STALLED ->
          log.warn(null, message, "health", current.code());
      case OUTVOTED -> log.error(null, message, "health", current.code());
      // Every start, election and stop passes through these, in each of a host's groups.
      case NO_LEADER, BEHIND, ENDED -> log.debug(message, "health", current.code());
      default -> log.info(message, "health", current.code());
    }
  }

  private void warn(String message) {
    log.warn(null, message);
  }
}
