package io.bowline.raft.storage.shared;

import io.bowline.raft.model.EntryBatch;

/**
 * The location of a shared log record that contains a group's entries {@code first} to {@code
 * last}.
 */
record EntryExtent(long first, long last, long logPosition, int length) {
  static EntryExtent of(EntryBatch entries, long logPosition) {
    return new EntryExtent(
        entries.firstIndex(), entries.lastIndex(), logPosition, (int) entries.byteLength());
  }

  EntryExtent clampTo(long from, long to) {
    return new EntryExtent(Math.max(first, from), Math.min(last, to), logPosition, length);
  }
}
