package io.bowline.raft.runtime.observe;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import org.jspecify.annotations.Nullable;

/// Receives the runtime's events on behalf of the public API. Methods must not block. Snapshot
/// events may arrive on any thread; the others arrive on the Raft stage.
public interface NodeEventListener {
  /// An immutable view of a node's role, term and known leader.
  record LeaderView(
      NodeRole role, long term, @Nullable NodeId leader, @Nullable String leaderAddress) {
    static final LeaderView NONE = new LeaderView(NodeRole.FOLLOWER, 0, null, null);
  }

  /// The role, term or known leader changed. A stopping node reports a follower without a leader.
  void roleChanged(NodeRole role, long term, @Nullable NodeId leader);

  /// The effective membership changed. The first call comes from the thread that creates the core.
  void membershipChanged(Membership membership);

  /// The membership entry at this index removed this replica.
  void removed(long index);

  /// Reports whether the node is serving its group. See docs/operations/health.md.
  void serving(boolean serving);

  /// This node took a snapshot.
  void snapshotTaken(long index, long bytes);

  /// The state machine was restored from the snapshot at this index.
  void stateRestored(long index);

  /// The node halted because of a failure. Its files are left unchanged.
  void halted(String reason, @Nullable Throwable cause);
}
