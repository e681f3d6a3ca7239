package io.bowline.raft.core;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import org.jspecify.annotations.Nullable;

/// The behaviour of a follower, candidate or leader. A role ignores the events that it does not
/// override.
///
/// A method that can end the role returns the next role, or `this` to continue. [RaftCore] discards
/// an ended role together with its state, so nothing leaks into the next one.
sealed interface Role permits Follower, Candidate, Leader {
  /// No deadline.
  long NEVER = Long.MAX_VALUE;

  NodeRole name();

  /// Returns the current term's leader, or null if it is unknown.
  @Nullable NodeId leader();

  /// Returns whether a leader is known to be live, in which case candidates are ignored (thesis
  /// §4.2.3).
  boolean hasLiveLeader();

  /// Called once, after this role has become current and the change has been reported.
  default Role begin() {
    return this;
  }

  /// Returns when [#onTimer] is next due, or [#NEVER].
  long wakeAtNanos();

  /// Handles the timer, which may fire before any deadline is due.
  Role onTimer();

  /// Handles a message of the current term, or a granted pre-vote of any term.
  default Role receive(Message message, Peer sender) {
    return this;
  }

  /// Called after writes have become durable.
  default Role onDurable() {
    return this;
  }

  /// Called when the disk fills up or has space again. A role must not append while it is full.
  default Role onDiskSpace(boolean available) {
    return this;
  }

  default void onConnected(Peer peer) {}

  /// Called when a peer disconnects, or a handshake shows that a different replica now uses its
  /// node ID.
  default void onReplicaChanged() {}

  default void cancelChange() {}

  /// Resumes the timers that were stopped while the group was idle. If the cause is a client
  /// request, the group must be idle for the full configured time before they stop again
  /// (protocol.md rule 36).
  default void unquiesce(boolean isClientRequest) {}

  default void onCoalescedHeartbeat(Input.CoalescedHeartbeat heard) {}

  default void onLeaderExitHint(Input.LeaderGone hint) {}

  /// Called after this node has granted a pre-vote to another candidate.
  default void onPreVoteGranted(Peer candidate) {}

  default void onSent(Input.Sent sent) {}

  default void onChunkSent(Input.ChunkSent part) {}

  default void onSendFailed(Input.SendFailed failed) {}

  /// Called once when the role ends, to answer the requests that still wait on it.
  default void end() {}

  /// Returns when this node will start its next election if no message arrives.
  default long electionDeadline() {
    return NEVER;
  }
}
