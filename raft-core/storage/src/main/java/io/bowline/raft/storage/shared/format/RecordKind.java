package io.bowline.raft.storage.shared.format;

import io.bowline.raft.model.NewerFormatException;
import java.util.List;

/// Record types of the shared log (durability.md, host-directory rule F4). The ordinal is stored on
/// disk; never reorder them.
public enum RecordKind {
  /// Entries that replace the group's log from their first index on.
  APPEND,
  /// Entries that the cleaner copied from an older segment before deleting it.
  MOVED,
  /// Discards all entries of the group.
  RESET,
  /// Deletes the group.
  DESTROYED,
  /// A group's ID and bootstrap state. For this kind and those declared below it, a new record
  /// supersedes the same owner's previous one.
  IDENTITY,
  BALLOT,
  /// Records where a group's log starts after compaction, by naming the entry just before its first
  /// one.
  BEGIN,
  /// Lists the replica IDs (incarnations) of the peers that a group has met.
  MET,
  /// Records the latest known start (counter and nonce) of a peer's data directory.
  PEER;

  /// The size of a record header: kind, length and owning incarnation.
  public static final int HEADER_BYTES = 24;

  private static final List<RecordKind> ALL = List.of(values());

  public int code() {
    return ALL.indexOf(this);
  }

  public static RecordKind of(int code) {
    if (code < 0 || code >= ALL.size()) {
      throw new NewerFormatException("a record of kind " + code);
    }
    return ALL.get(code);
  }
}
