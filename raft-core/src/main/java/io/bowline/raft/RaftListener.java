package io.bowline.raft;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.util.Optional;

/**
 * Hears what becomes of a node. Called on the callback executor, one call at a time, in the order
 * in which things happened; "lost" always comes before the next "gained", and is told when a leader
 * is closed or halts. May be late: use the term as a fencing token for whatever a leader does
 * outside the group. A method may call whatever of this library returns at once, and should not
 * block: one that waits holds up the events behind it, though no outcome of a call (see {@link
 * RaftHost.Builder#callbackExecutor}). What it throws is logged; the next events are told all the
 * same.
 */
public interface RaftListener {
  /**
   * This node was elected.
   *
   * @param term in which it leads; no other node leads in it
   */
  default void leadershipGained(long term) {}

  /**
   * This node leads no longer.
   *
   * @param term in which it led
   */
  default void leadershipLost(long term) {}

  /**
   * The known leader or the term changed.
   *
   * @param leader the leader, if one is known
   * @param term of which this is said
   */
  default void leaderChanged(Optional<NodeId> leader, long term) {}

  /**
   * This node goes by another membership: the one that it starts with, and then each one from when
   * its entry is appended here (§6). An entry that is not committed may be overwritten; then the
   * membership before it is told again.
   *
   * @param membership the one in force on this node
   */
  default void membershipChanged(Membership membership) {}

  /**
   * This node's directory is no member any more, and never will be again. It serves nobody from now
   * on, and may be closed. Told again after each start, by the first member that it meets.
   *
   * @param index of the first membership that does not name it
   */
  default void removed(long index) {}

  /**
   * The node's health changed; docs/operations/health.md says after how long each trouble shows.
   *
   * @param serving whether it knows a leader, writes its log, and applies
   */
  default void healthChanged(boolean serving) {}

  /**
   * A snapshot is on this node's disk, whole, and the log before it may go.
   *
   * @param index of the last entry whose effect it holds
   * @param bytes on the disk
   */
  default void snapshotTaken(long index, long bytes) {}

  /**
   * The state machine was given the state of a snapshot, at a start or because this node had fallen
   * far behind: whatever was derived from its state before is to be made anew.
   *
   * @param index of the last entry whose effect it holds now
   */
  default void stateRestored(long index) {}

  /**
   * The node stopped for good; its files are kept.
   *
   * @param reason what happened and the way out
   */
  default void halted(String reason) {}
}
