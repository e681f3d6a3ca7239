package io.bowline.raft;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.util.Optional;

/// Receives a node's lifecycle events. Methods are called on the callback executor, one at a time
/// and in event order. [#leadershipLost] always precedes the next [#leadershipGained], and is also
/// called when a leader closes or halts.
///
/// Closing a node or its host does not wait for events, so a process that then exits can lose the
/// last ones. Put work that must follow the end of a leadership in a [LeaderTask].
///
/// Events can arrive late. Use the term as a fencing token for anything that a leader does outside
/// the group.
///
/// A listener may call any non-blocking method of this library, and should not block. Blocking
/// delays later events, but not the outcomes of requests (see [RaftHost.Builder#callbackExecutor]).
/// Exceptions are logged and do not stop later events.
public interface RaftListener {
  /// Called when this node becomes the leader. Its state may not be up to date yet, so run
  /// leader-only work as a [LeaderTask] instead.
  ///
  /// @param term the new term, in which no other node can be leader
  default void leadershipGained(long term) {}

  /// Called when this node stops being the leader.
  ///
  /// @param term the term in which it was the leader
  default void leadershipLost(long term) {}

  /// Called when the known leader or that leader's term changes.
  ///
  /// @param leader the leader, or empty if none is known
  /// @param term this node's term at the time of the change
  default void leaderChanged(Optional<NodeId> leader, long term) {}

  /// Called with the membership at startup, and then whenever this node appends a new membership
  /// entry (Raft paper §6). If an uncommitted entry is overwritten, the previous membership is
  /// reported again.
  ///
  /// @param membership the membership that this node now uses
  default void membershipChanged(Membership membership) {}

  /// Called when this replica learns that it was permanently removed from the group. It serves no
  /// more requests and can be closed. After each restart, the call is repeated as soon as the node
  /// reaches a member.
  ///
  /// @param index the log index of the first membership that excludes this replica
  default void removed(long index) {}

  /// Called when the node's health changes. docs/operations/health.md lists how long each kind of
  /// failure takes to detect.
  ///
  /// @param serving whether the node knows a leader and can both write and apply its log
  default void healthChanged(boolean serving) {}

  /// Called when a snapshot is complete on this node's disk, so that the log it covers can be
  /// compacted.
  ///
  /// @param index the last index that the snapshot includes
  /// @param bytes its size on disk
  default void snapshotTaken(long index, long bytes) {}

  /// Called after the state machine was restored from a snapshot, at startup or because this node
  /// fell far behind. Rebuild any caches that were derived from the previous state.
  ///
  /// @param index the last index that the restored state includes
  default void stateRestored(long index) {}

  /// Called when the node stops permanently because of an error. Its files are kept.
  ///
  /// @param reason the cause and the remedy
  default void halted(String reason) {}
}
