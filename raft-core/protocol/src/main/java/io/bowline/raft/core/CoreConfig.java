package io.bowline.raft.core;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;

/// Timeouts, limits and options of a [RaftCore].
///
/// @param self this node's ID
/// @param incarnation this replica's incarnation
/// @param heartbeatNanos the leader's heartbeat interval
/// @param electionTimeoutNanos the base timeout T; each actual timeout is drawn from `[T, 2T)`,
///   plus any backoff (protocol.md rule 40)
/// @param maxInflightBytes limit on unacknowledged entry bytes per follower
/// @param maxInflightMessages limit on unacknowledged AppendEntries messages per follower
/// @param maxBatchBytes limit on entry bytes in one AppendEntries message
/// @param maxUncommittedBytes limit on proposed but uncommitted bytes, including entry headers
/// @param maxWaitingReads limit on reads that await leadership confirmation
/// @param preVote whether elections start with a pre-vote (thesis §9.6)
/// @param checkQuorum whether a leader steps down when it loses contact with a quorum (thesis §6.2)
/// @param restAfterNanos idle time after which the group quiesces; 0 disables quiescence
/// @param sendsFreshSnapshots whether a new learner gets a recent snapshot instead of the group's
///   history (protocol.md rule 43)
/// @param oldestApplicationLevel the lowest application level at which the state machine can apply
///   commands (protocol.md rule 44)
public record CoreConfig(
    NodeId self,
    Incarnation incarnation,
    long heartbeatNanos,
    long electionTimeoutNanos,
    long maxInflightBytes,
    int maxInflightMessages,
    long maxBatchBytes,
    long maxUncommittedBytes,
    int maxWaitingReads,
    boolean preVote,
    boolean checkQuorum,
    long restAfterNanos,
    boolean sendsFreshSnapshots,
    int oldestApplicationLevel) {
  private static final long LONG_HEARTBEAT_NANOS = 1_000_000_000;

  /// Returns whether the state machine can still apply every command in the group's history.
  boolean canReplayHistory() {
    return oldestApplicationLevel <= 1;
  }

  /// Returns whether this node may quiesce, that is, stop heartbeats and election timers while the
  /// group is idle (protocol.md rule 36).
  public boolean mayQuiesce() {
    return restAfterNanos > 0;
  }

  /// Returns whether the heartbeat interval is so long that the leader should send a heartbeat as
  /// soon as a connection opens. Otherwise a firewall that closes idle connections could close each
  /// new one before it has carried a heartbeat.
  public boolean hasLongHeartbeatInterval() {
    return heartbeatNanos > LONG_HEARTBEAT_NANOS;
  }

  /// Returns the delay between one voter's election and the next voter's, when they take turns
  /// after detecting that the leader's process has exited. The delay is long enough for one
  /// election on a local network. Distant voters collide, and the later one yields (protocol.md
  /// rule 30).
  long failoverStaggerNanos() {
    return electionTimeoutNanos / 40;
  }

  /// Returns how long new reads wait for an unanswered heartbeat round or ReadIndex request before
  /// they get one of their own. On a local network the answer comes first, so reads form batches.
  /// On a long link, waiting for it would cost each read up to a second round trip.
  long readRoundSpacingNanos() {
    return heartbeatNanos / 10;
  }
}
