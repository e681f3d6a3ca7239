package io.bowline.raft.transport;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.StartPair;
import org.jspecify.annotations.Nullable;

/**
 * The four words of a group's handshake on one stream (identity 5, 11, 12): the dialler says hello,
 * is answered, confirms, is confirmed; only then do the group's messages pass. The last two are
 * said between directories that are complete under one founding. Two more words tell a dialler that
 * it is no member any more, or too old.
 */
public sealed interface GroupWord {
  /** The group that it is about. */
  GroupId group();

  /** The dialler's, never used again by its process; the other words repeat it. */
  long number();

  /**
   * By the dialler: its directory, and the state of its founding.
   *
   * @param named whether its membership in force names the directory that it talks to (identity 16)
   */
  record Hello(GroupId group, long number, DirectoryState self, boolean named)
      implements GroupWord {
    /** To a directory that is not named, or not known yet. */
    public Hello(GroupId group, long number, DirectoryState self) {
      this(group, number, self, false);
    }
  }

  /**
   * The same of the node that was dialled.
   *
   * @param named whether its membership in force names the dialler's directory (identity 16)
   * @param remembered the newest start of the dialler's incarnation that it has seen, if any
   */
  record Answer(
      GroupId group,
      long number,
      DirectoryState self,
      boolean named,
      @Nullable StartPair remembered)
      implements GroupWord {
    /** To a directory that is not named. */
    public Answer(GroupId group, long number, DirectoryState self, @Nullable StartPair remembered) {
      this(group, number, self, false, remembered);
    }
  }

  /**
   * By the dialler: its own file holds the start that was remembered of it.
   *
   * @param remembered the newest start of the other incarnation that it has seen, if any
   */
  record Confirm(GroupId group, long number, @Nullable StartPair remembered) implements GroupWord {}

  /** By the node that was dialled: so does its own file; it takes messages. */
  record Confirmed(GroupId group, long number) implements GroupWord {}

  /**
   * By the node that was dialled, in place of a confirmation or at any time later: the membership
   * at that index, which is committed, has removed the dialler's directory (identity 17).
   */
  record Removed(GroupId group, long number, Incarnation directory, long index)
      implements GroupWord {}

  /**
   * By the node that was dialled, in place of a confirmation or at any time later: a committed
   * membership has these levels, and the dialler's hello has named a lower one.
   */
  record TooOld(GroupId group, long number, int featureLevel, int applicationLevel)
      implements GroupWord {}
}
