package io.bowline.raft.storage.shared;

import io.bowline.raft.model.NewerFormatException;
import java.util.List;

/**
 * Record types of the shared log (host-directory F4). The ordinal is stored on disk; never reorder
 * them.
 */
enum RecordKind {
  /** Entries that replace the group's log from their first index on. */
  APPEND,
  /** Entries that the cleaner copied from an older segment before deleting it. */
  MOVED,
  /** Discards all entries of the group. */
  RESET,
  /** Deletes the group. */
  DESTROYED,
  /**
   * A group's ID and bootstrap state. For this and the following kinds, only the latest record is
   * live.
   */
  IDENTITY,
  BALLOT,
  /** The entry before the first one in a group's log. */
  BEGIN,
  /** The incarnations of a group's known peers. */
  MET,
  /** The latest boot ID of a peer's directory. */
  PEER;

  /** The size of a record header: kind, length and owning incarnation. */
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
