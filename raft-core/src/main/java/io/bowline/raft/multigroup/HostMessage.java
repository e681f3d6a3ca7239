package io.bowline.raft.multigroup;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One word from a host to another. It may be lost, late or doubled. */
public sealed interface HostMessage {
  /**
   * "Do the same groups rest between us?" (protocol 37).
   *
   * @param life drawn at the asker's start; the answer repeats it, and the time
   * @param number of the asker's set
   */
  record Roll(long life, long sentNanos, long number) implements HostMessage {}

  /** {@code marks} are those of the answerer's set, and empty if that has the same number. */
  record RollAnswer(long life, long sentNanos, boolean isSame, List<Long> marks)
      implements HostMessage {}

  /** This host lives; to the one that decides also what it leads (protocol 38). */
  record Leads(boolean isToDecider, List<LeaderReport> groups) implements HostMessage {}

  /** To all: the leader of that term shall hand over. */
  record Move(GroupId group, long term, NodeId from, NodeId to) implements HostMessage {}

  /** To all: that move is over. {@code nextTerm} is that of the successor; 0 if none was heard. */
  record Moved(Move move, long nextTerm) implements HostMessage {}

  /** A request to create or destroy the receiver's replica of a group. */
  sealed interface Request extends HostMessage {
    /** The request ID, which the reply repeats. */
    long errand();

    /** The group of the replica. */
    GroupId group();
  }

  /** Make a member of that group: a founder by that list, or without one a node that joins. */
  record Make(long errand, GroupId group, @Nullable Membership initial) implements Request {}

  /** Destroy the member of that group, unless it is of another founding. */
  record Destroy(long errand, GroupId group, FoundingId founding) implements Request {}

  /**
   * A request, together with the evidence by which the receiver decides whether it is stale.
   *
   * @param ageNanos for how long the sender has been trying
   * @param nonce from the latest {@link Challenge}; null asks for a challenge
   * @param incarnation the replica that the first challenge named, if any
   */
  record Guarded(
      long ageNanos, @Nullable Nonce nonce, @Nullable Incarnation incarnation, Request request)
      implements HostMessage {}

  /**
   * The reply to a {@link Guarded} request that has no valid nonce.
   *
   * @param incarnation the receiver's replica of the group; null if it has none
   */
  record Challenge(long errand, Nonce nonce, @Nullable Incarnation incarnation)
      implements HostMessage {}

  /** Proves that a message is recent. Only the host that issued it interprets its components. */
  record Nonce(long bootId, long issuedNanos) {}

  /** The end of an errand; {@code problem} is empty if it is done. */
  record Answer(long errand, String problem) implements HostMessage {}
}
