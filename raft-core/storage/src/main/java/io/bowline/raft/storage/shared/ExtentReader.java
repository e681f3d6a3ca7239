package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.storage.shared.format.EntryExtent;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.Nullable;

/// Reads a group's entries from their locations (extents) in the shared log, keeping the most
/// recently used segment open. Not thread-safe.
public final class ExtentReader implements Closeable {
  private final SegmentFiles segments;
  private @Nullable DiskFile file;
  private long segment;

  public ExtentReader(SegmentFiles segments) {
    this.segments = segments;
  }

  /// Reads entries of `log`. If two reads find them corrupt, records that in the log's index.
  public EntryBatch read(GroupLogIndex log, EntryExtent extent) throws IOException {
    try {
      return read(extent);
    } catch (IOException first) {
      try {
        return read(extent);
      } catch (IOException second) {
        if (CorruptFileException.caused(first) && CorruptFileException.caused(second)) {
          log.markCorrupt(extent);
          segments.unusableSegment = SegmentFiles.segment(extent.logPosition());
        }
        segments.failedReadListener.accept(SegmentFiles.segment(extent.logPosition()));
        throw second;
      }
    }
  }

  private EntryBatch read(EntryExtent extent) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(extent.length());
    int got =
        open(SegmentFiles.segment(extent.logPosition()))
            .read(bytes, SegmentFiles.offset(extent.logPosition()));
    if (segment < segments.manifest().firstSegment()) {
      // The file may have been reused, and then hold another group's entries at this offset.
      throw new NoSuchFileException(segments.path(segment).toString());
    }
    try {
      EntryBatch entries = EntryBatch.decode(bytes.array(), 0, got);
      if (Frame.fingerprint(bytes.array(), 0, got) != extent.fingerprint()) {
        throw corrupt(extent, "they are not the entries that were written there");
      }
      return entries.range(extent.first(), extent.last());
    } catch (CorruptFrameException | IndexOutOfBoundsException e) {
      throw corrupt(extent, String.valueOf(e.getMessage()));
    }
  }

  private StorageException corrupt(EntryExtent extent, String why) {
    return new StorageException(
        segments.path(segment)
            + ": entries "
            + extent.first()
            + " to "
            + extent.last()
            + " at byte "
            + SegmentFiles.offset(extent.logPosition())
            + " are corrupt ("
            + why
            + "). "
            + StorageException.WAYS_OUT,
        new CorruptFileException(why));
  }

  private DiskFile open(long number) throws IOException {
    DiskFile known = file;
    if (known == null || segment != number) {
      close();
      known = segments.disk.open(segments.path(number));
      file = known;
      segment = number;
    }
    return known;
  }

  @Override
  public void close() throws IOException {
    DiskFile known = file;
    file = null;
    if (known != null) {
      known.close();
    }
  }
}
