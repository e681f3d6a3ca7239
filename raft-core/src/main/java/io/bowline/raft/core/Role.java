package io.bowline.raft.core;

import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import org.jspecify.annotations.Nullable;

/**
 * The questions that follower, candidate and leader answer; the default is to ignore them. Its
 * state dies with it: a method that may end the role returns the next one, or itself, and nothing
 * of it runs after that.
 */
sealed interface Role permits Follower, Candidate, Leader {
  /** No deadline. */
  long NEVER = Long.MAX_VALUE;

  NodeRole name();

  /** The leader of this term, as far as it is known. */
  @Nullable NodeId leader();

  /** Whether a leader is known to be in touch, so that nobody may disturb it (thesis §4.2.3). */
  boolean hearsLeader();

  /** First thing in its life, once it is the role and others were told. */
  default Role begin() {
    return this;
  }

  /** When it wants {@link #wake}. */
  long wakeAtNanos();

  /** Time has passed, perhaps not enough of it. */
  Role wake();

  /** A message of this term; or a granted pre-vote, which is of none. */
  default Role receive(Message message, Peer sender) {
    return this;
  }

  /** Some writes have become durable. */
  default Role durable() {
    return this;
  }

  /** While there is no room on the disk, the role must not append. */
  default Role diskSpace(boolean available) {
    return this;
  }

  default void connected(Peer peer) {}

  /** Another directory answers under some id, or none any more. */
  default void met() {}

  default void cancelChange() {}

  /** Something has happened: a rest ends, and a call puts the next one off (protocol 36). */
  default void stir(boolean isCall) {}

  default void heard(Input.Heard heard) {}

  default void leaderGone(Input.LeaderGone hint) {}

  /** It has told another node that it would vote for it. */
  default void preVoted(Peer candidate) {}

  default void sent(Input.Sent sent) {}

  default void partSent(Input.PartSent part) {}

  default void sendFailed(Input.SendFailed failed) {}

  /** Last thing in its life: a client that waits for it is told. */
  default void end() {}

  /** When it asks for votes next, if nobody speaks. */
  default long campaignsAt() {
    return NEVER;
  }
}
