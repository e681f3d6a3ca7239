package io.bowline.raft.runtime.observe;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import org.jspecify.annotations.Nullable;

/**
 * The events that the runtime tells the layer above. Called on the raft stage, but for those of
 * snapshots, which may come from any thread; must not block.
 */
public interface NodeEventListener {
  /** The role and leader that a node told last; read by any thread. */
  record LeaderView(
      NodeRole role, long term, @Nullable NodeId leader, @Nullable String leaderAddress) {
    static final LeaderView NONE = new LeaderView(NodeRole.FOLLOWER, 0, null, null);
  }

  /** Role, term or known leader changed; a node that ends leads nobody and knows no leader. */
  void roleChanged(NodeRole role, long term, @Nullable NodeId leader);

  /** Another membership is in force; the first one is told by the thread that makes the core. */
  void membershipChanged(Membership membership);

  /** The membership at that index has removed this directory. */
  void removed(long index);

  /** Whether the node serves its group, see docs/operations/health.md. */
  void serving(boolean serving);

  /** A snapshot was taken here. */
  void snapshotTaken(long index, long bytes);

  /** The state machine has the state of a snapshot. */
  void stateRestored(long index);

  /** The node stopped for good, and why; its files are kept. */
  void halted(String reason, @Nullable Throwable cause);
}
