package io.bowline.raft.storage.shared;

import io.bowline.raft.model.EntryBatch;

/** Entries {@code first} to {@code last} of a group are among the frames of one record. */
record Extent(long first, long last, long place, int length) {
  static Extent of(EntryBatch entries, long place) {
    return new Extent(entries.firstIndex(), entries.lastIndex(), place, (int) entries.byteLength());
  }

  Extent within(long from, long to) {
    return new Extent(Math.max(first, from), Math.min(last, to), place, length);
  }
}
