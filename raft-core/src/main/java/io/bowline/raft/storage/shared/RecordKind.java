package io.bowline.raft.storage.shared;

import io.bowline.raft.model.NewerFormatException;
import java.util.List;

/** The kinds of records (host-directory F4); the place in this list is the code in the file. */
enum RecordKind {
  /** Entries; what stood at their first index and behind is gone. */
  APPEND,
  /** Entries that also stand in an older segment, which is about to go. */
  MOVED,
  /** All entries of the group are gone. */
  RESET,
  /** The group is gone. */
  DESTROYED,
  /** A group's name and founding. Of this kind and of those below the newest record counts. */
  IDENTITY,
  BALLOT,
  /** The entry behind which a group's log begins. */
  BEGIN,
  /** The incarnations that a group has met. */
  MET,
  /** The newest start of another directory. */
  PEER;

  /** Before each record: its kind, its length, and the incarnation that it is of. */
  static final int HEADER_BYTES = 24;

  private static final List<RecordKind> ALL = List.of(values());

  int code() {
    return ALL.indexOf(this);
  }

  static RecordKind of(int code) {
    if (code < 0 || code >= ALL.size()) {
      throw new NewerFormatException("a record of kind " + code);
    }
    return ALL.get(code);
  }
}
