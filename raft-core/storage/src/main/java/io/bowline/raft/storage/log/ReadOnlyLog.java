package io.bowline.raft.storage.log;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.EntryBatch;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// A read-only view of the entries that the next start would recover. Not thread-safe.
public final class ReadOnlyLog implements Closeable {
  private final SegmentFileCache files;
  private final EntryReader proven;
  private final long first;
  private long lastProven;

  /// The entries at the end of the log that are not known to have been fsynced. A starting node
  /// would keep them and write them again, so this view includes them (durability.md rule D-h).
  private final List<EntryBatch> unprovenTail = new ArrayList<>();

  ReadOnlyLog(Disk disk, BlockReplayer replay) throws IOException {
    this.files = new SegmentFileCache(disk);
    this.proven = new EntryReader(replay.index(), files);
    this.first = replay.termIndex().before().index() + 1;
    this.lastProven = replay.termIndex().last().index();
    for (BlockReplayer.LocatedBlock found : replay.pending()) {
      if (found.block().block().count() > 0) {
        try (DiskFile from = disk.open(found.segment().path())) {
          add(LogReopener.load(found, from));
        }
      }
    }
  }

  /// Appends a batch, replacing any entries from its first index on (durability.md rule F6).
  private void add(EntryBatch batch) {
    long end = batch.firstIndex() - 1;
    lastProven = Math.min(lastProven, end);
    unprovenTail.removeIf(before -> before.firstIndex() > end);
    unprovenTail.replaceAll(
        before -> before.lastIndex() > end ? before.range(before.firstIndex(), end) : before);
    unprovenTail.add(batch);
  }

  /// Returns the index at which the log starts, even if it is empty.
  public long firstIndex() {
    return first;
  }

  /// Returns the last index, or `firstIndex() - 1` if the log is empty.
  public long lastIndex() {
    return unprovenTail.isEmpty() ? lastProven : unprovenTail.getLast().lastIndex();
  }

  /// Reads about `maxBytes` of entries, at least one. The result is empty past the end of the log.
  public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
    if (firstIndex <= lastProven) {
      EntryBatch found = proven.read(firstIndex, maxBytes);
      return found.isEmpty() || found.lastIndex() <= lastProven
          ? found
          : found.range(firstIndex, lastProven);
    }
    for (EntryBatch batch : unprovenTail) {
      if (firstIndex <= batch.lastIndex()) {
        return batch.cut(firstIndex, maxBytes);
      }
    }
    return EntryBatch.EMPTY;
  }

  @Override
  public void close() throws IOException {
    files.close();
  }
}
