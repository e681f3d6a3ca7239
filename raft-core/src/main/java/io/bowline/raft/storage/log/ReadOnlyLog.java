package io.bowline.raft.storage.log;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryBatch;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A log that was read and is not opened: its entries as the next start believes them. Changes
 * nothing. One thread at a time.
 */
public final class ReadOnlyLog implements Closeable {
  private final SegmentFileCache files;
  private final EntryReader proven;
  private final long first;
  private long lastProven;

  /** Behind those: what nothing proves durable, and a start copies first (durability D-h). */
  private final List<EntryBatch> copied = new ArrayList<>();

  ReadOnlyLog(Disk disk, BlockReplayer replay) throws IOException {
    this.files = new SegmentFileCache(disk);
    this.proven = new EntryReader(replay.index(), files);
    this.first = replay.outline().before().index() + 1;
    this.lastProven = replay.outline().last().index();
    for (BlockReplayer.Found found : replay.pending()) {
      if (found.block().block().count() > 0) {
        try (DiskFile from = disk.open(found.segment().path())) {
          add(LogReopener.load(found, from));
        }
      }
    }
  }

  /** What stood at its first index and behind is dropped (durability F6). */
  private void add(EntryBatch batch) {
    long end = batch.firstIndex() - 1;
    lastProven = Math.min(lastProven, end);
    copied.removeIf(before -> before.firstIndex() > end);
    copied.replaceAll(
        before -> before.lastIndex() > end ? before.range(before.firstIndex(), end) : before);
    copied.add(batch);
  }

  /** The first index that is here, or would be. */
  public long firstIndex() {
    return first;
  }

  /** The last index; one less than the first if there is no entry. */
  public long lastIndex() {
    return copied.isEmpty() ? lastProven : copied.get(copied.size() - 1).lastIndex();
  }

  /**
   * Entries from that index on, about as many bytes as are asked for, one at least; none behind the
   * last.
   */
  public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
    if (firstIndex <= lastProven) {
      EntryBatch found = proven.read(firstIndex, maxBytes);
      return found.isEmpty() || found.lastIndex() <= lastProven
          ? found
          : found.range(firstIndex, lastProven);
    }
    for (EntryBatch batch : copied) {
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
