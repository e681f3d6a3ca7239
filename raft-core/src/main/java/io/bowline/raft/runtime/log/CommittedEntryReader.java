package io.bowline.raft.runtime.log;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.storage.RaftStorage;
import org.jspecify.annotations.Nullable;

/**
 * Hands the state machine its next entries: from memory, or from the file when memory no longer
 * holds them. The one place that decides it.
 */
public final class CommittedEntryReader {
  private final TailCache tail;
  private final RaftStorage storage;

  public CommittedEntryReader(TailCache tail, RaftStorage storage) {
    this.tail = tail;
    this.storage = storage;
  }

  /**
   * Entries from {@code first} to at most {@code last}, which are committed; at least one, or null
   * if the log no longer has them.
   *
   * @param maxBytes more only if a single entry has more
   * @throws StorageException if they cannot be read
   */
  public @Nullable EntryBatch next(long first, long last, long maxBytes) throws StorageException {
    EntryBatch kept = tail.cut(first, last, maxBytes);
    if (kept != null) {
      return kept;
    }
    EntryBatch read = storage.read(first, maxBytes);
    if (read.isEmpty()) {
      return null;
    }
    return read.lastIndex() > last ? read.range(first, last) : read;
  }
}
