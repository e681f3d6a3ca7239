package io.bowline.raft.core;

import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import org.jspecify.annotations.Nullable;

/**
 * The behaviour of a follower, candidate or leader. A role ignores the events that it does not
 * override.
 *
 * <p>A method that can end the role returns the next role, or {@code this} to continue. {@link
 * RaftCore} discards an ended role together with its state, so nothing leaks into the next one.
 */
sealed interface Role permits Follower, Candidate, Leader {
  /** No deadline. */
  long NEVER = Long.MAX_VALUE;

  NodeRole name();

  /** Returns the current term's leader, or null if it is unknown. */
  @Nullable NodeId leader();

  /**
   * Returns whether a leader is known to be live, in which case candidates are ignored (thesis
   * §4.2.3).
   */
  boolean hearsLeader();

  /** Called once, after this role has become current and the change has been reported. */
  default Role begin() {
    return this;
  }

  /** Returns when {@link #wake} is next due, or {@link #NEVER}. */
  long wakeAtNanos();

  /** Handles the timer, which may fire before any deadline is due. */
  Role wake();

  /** Handles a message of the current term, or a granted pre-vote of any term. */
  default Role receive(Message message, Peer sender) {
    return this;
  }

  /** Called after writes have become durable. */
  default Role durable() {
    return this;
  }

  /** Called when the disk fills up or has space again. A role must not append while it is full. */
  default Role diskSpace(boolean available) {
    return this;
  }

  default void connected(Peer peer) {}

  /** Called when the replica connected under some node ID changes or disconnects. */
  default void met() {}

  default void cancelChange() {}

  /**
   * Wakes the role from quiescence. A client request also restarts the idle period (protocol 36).
   */
  default void stir(boolean isCall) {}

  default void heard(Input.Heard heard) {}

  default void leaderGone(Input.LeaderGone hint) {}

  /** Called after this node has granted a pre-vote to another candidate. */
  default void preVoted(Peer candidate) {}

  default void sent(Input.Sent sent) {}

  default void partSent(Input.PartSent part) {}

  default void sendFailed(Input.SendFailed failed) {}

  /** Called once when the role ends, to answer the requests that still wait on it. */
  default void end() {}

  /** Returns when this node will start its next election if no message arrives. */
  default long campaignsAt() {
    return NEVER;
  }
}
