package io.bowline.raft.host;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One word from a host to another. It may be lost, late or doubled. */
public sealed interface HostWord {
  /**
   * "Do the same groups rest between us?" (protocol 37).
   *
   * @param life drawn at the asker's start; the answer repeats it, and the time
   * @param number of the asker's set
   */
  record Roll(long life, long sentNanos, long number) implements HostWord {}

  /** {@code marks} are those of the answerer's set, and empty if that has the same number. */
  record RollAnswer(long life, long sentNanos, boolean isSame, List<Long> marks)
      implements HostWord {}

  /** This host lives; to the one that decides also what it leads (protocol 38). */
  record Leads(boolean isToDecider, List<Led> groups) implements HostWord {}

  /** To all: the leader of that term shall hand over. */
  record Move(GroupId group, long term, NodeId from, NodeId to) implements HostWord {}

  /** To all: that move is over. {@code nextTerm} is that of the successor; 0 if none was heard. */
  record Moved(Move move, long nextTerm) implements HostWord {}

  /** Make a member of that group: a founder by that list, or without one a node that joins. */
  record Make(long errand, GroupId group, @Nullable Membership initial) implements HostWord {}

  /** Destroy the member of that group, unless it is of another founding. */
  record Destroy(long errand, GroupId group, FoundingId founding) implements HostWord {}

  /** The end of an errand; {@code problem} is empty if it is done. */
  record Answer(long errand, String problem) implements HostWord {}
}
