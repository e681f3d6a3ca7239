package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.storage.directory.archive.ArchiveFolder.Content;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Appends records to the segments of a folder whose lock the caller holds. Not thread-safe.
///
/// A segment is sealed by renaming it, which needs no free space. The new name gives the length of
/// its fsynced records, which cuts off a torn write. Nothing is ever appended to a file after a
/// crash or an error.
final class SegmentWriter {
  private static final GuardedLogger LOG = GuardedLogger.of(SegmentWriter.class);

  private final ArchiveFolder folder;
  private final Disk disk;

  /// The fsynced part of the last segment, or null in an empty folder.
  private @Nullable ArchiveSegment tail;

  /// Whether the file of [#tail] has not been sealed yet.
  private boolean tailIsOpen;

  /// Whether the last write failed, so that the bytes after [#tail] are unknown.
  private boolean failed;

  /// The index after which the archived entries have no gap.
  private long continuousAfter;

  /// Seals any segment that an earlier archiver left open, and continues after the last record.
  SegmentWriter(ArchiveFolder folder) throws IOException {
    this.folder = folder;
    this.disk = folder.disk();
    // A copy of a live archive can have a segment under both names.
    List<Long> sealed = folder.sealedSegments().stream().map(ArchiveSegment::number).toList();
    for (long number : folder.openSegments()) {
      if (!sealed.contains(number)) {
        repair(number);
      }
    }
    folder.sealedSegments().forEach(this::advanceTo);
  }

  private void repair(long number) throws IOException {
    Path file = folder.openFile(number);
    Content content = folder.readOpen(number);
    if (content.corrupt()) {
      LOG.warn(null, "archive file is corrupt; fetching its later entries again", "file", file);
    }
    ArchiveSegment extent = content.extent();
    if (extent != null) {
      // After a failed fsync, the page cache can hold bytes that no later fsync would write.
      ArchiveRecord last = content.records().getLast();
      write(file, last, (int) extent.bytes() - last.bytes(), folder.size(file));
      WholeFile.publish(disk, file, folder.sealedFile(extent));
    } else if (content.corrupt()) {
      WholeFile.publish(disk, file, file.resolveSibling(file.getFileName() + ".corrupt"));
    } else {
      disk.delete(file);
    }
  }

  @Nullable ArchiveSegment tail() {
    return tail;
  }

  long continuousAfter() {
    return continuousAfter;
  }

  /// Returns whether files of full length still hold every sealed entry after the index.
  boolean hasSealedEntriesAfter(long index) throws IOException {
    long reached = index;
    for (ArchiveSegment segment : folder.sealedSegments()) {
      if (segment.after() <= reached
          && reached < segment.last()
          && folder.size(folder.sealedFile(segment)) >= segment.bytes()) {
        reached = segment.last();
      }
    }
    return tail == null || reached >= (tailIsOpen ? tail.after() : tail.last());
  }

  /// Reads the last intact record of a folder that has just been opened.
  @Nullable ArchiveRecord readLastRecord() throws IOException {
    List<ArchiveRecord> records = tail == null ? List.of() : folder.readSealed(tail).records();
    return records.isEmpty() ? null : records.getLast();
  }

  /// Writes and fsyncs a record, and returns its segment's number. After an exception the record is
  /// not part of [#tail].
  long append(ArchiveRecord record) throws IOException {
    ArchiveSegment segment = tail;
    boolean fits =
        segment != null
            && tailIsOpen
            && !failed
            && segment.isContinuedBy(record)
            && segment.bytes() + record.bytes() <= ArchiveFolder.SEGMENT_BYTES;
    failed = true;
    if (segment == null || !fits) {
      segment = ArchiveSegment.before(segment == null ? 1 : segment.number() + 1, record);
      sealTailAndCreate(folder.openFile(segment.number()));
    }
    write(folder.openFile(segment.number()), record, (int) segment.bytes(), segment.bytes());
    advanceTo(segment.with(record));
    tailIsOpen = true;
    failed = false;
    return segment.number();
  }

  private void sealTailAndCreate(Path next) throws IOException {
    if (tail != null && tailIsOpen) {
      disk.rename(folder.openFile(tail.number()), folder.sealedFile(tail));
      tailIsOpen = false;
    }
    WholeFile.deleteIfThere(disk, next);
    disk.create(next).close();
    disk.syncDirectory(folder.path());
  }

  private void write(Path file, ArchiveRecord record, int offset, long expectedSize)
      throws IOException {
    try (DiskFile open = disk.open(file)) {
      if (open.size() != expectedSize) {
        // This write would leave a hole or overwrite other records, so the file counts as lost.
        throw new NoSuchFileException(
            file.toString(), null, "truncated, or replaced by another copy");
      }
      open.write(record.encode(offset), offset);
      open.force();
    }
  }

  private void advanceTo(ArchiveSegment next) {
    if (tail == null || (next.number() != tail.number() && next.after() != tail.last())) {
      continuousAfter = next.after();
    }
    tail = next;
  }
}
