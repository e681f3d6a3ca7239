package io.bowline.raft.runtime.log;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.RaftStorage;
import org.jspecify.annotations.Nullable;

/// Reads committed entries from the tail cache, or from storage on a cache miss. Thread-safe.
public final class CommittedEntryReader {
  private final TailCache tail;
  private final RaftStorage storage;

  public CommittedEntryReader(TailCache tail, RaftStorage storage) {
    this.tail = tail;
    this.storage = storage;
  }

  /// Returns at least one committed entry from `first` up to `last`, or null if the log no longer
  /// contains `first`.
  ///
  /// @param maxBytes the size limit, exceeded only if the first entry alone is larger
  /// @throws StorageException if the entries cannot be read
  public @Nullable EntryBatch next(long first, long last, long maxBytes) throws StorageException {
    EntryBatch cached = tail.read(first, last, maxBytes);
    if (cached != null) {
      return cached;
    }
    EntryBatch read = storage.read(first, maxBytes);
    if (read.isEmpty()) {
      return null;
    }
    return read.lastIndex() > last ? read.range(first, last) : read;
  }
}
