package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.snapshot.BackupFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Names and reads the files of one group and bootstrap ID. It changes none of them.
record ArchiveFolder(Disk disk, Path path, FoundingId bootstrapId) {
  /// The maximum size of a segment, unless it has only one record.
  static final int SEGMENT_BYTES = 8 << 20;

  private static final int MAX_FILE_BYTES = SEGMENT_BYTES + Frame.MAX_PAYLOAD_BYTES;

  /// The intact records at the start of a segment's file.
  ///
  /// @param extent describes those records; null if there are none
  /// @param corrupt whether a record that had been fsynced is missing from them
  record Content(List<ArchiveRecord> records, @Nullable ArchiveSegment extent, boolean corrupt) {}

  /// Returns the backups, oldest first.
  List<ArchivedBackup> backups() throws IOException {
    return parseNames(".backup", 5).stream()
        .map(n -> backup(new EntryId(n[0], n[1]), n[2], (int) n[3], (int) n[4]))
        .sorted(
            Comparator.comparingLong((ArchivedBackup b) -> b.last().index())
                .thenComparing(ArchivedBackup::date))
        .toList();
  }

  ArchivedBackup backup(SnapshotMeta meta, long date) {
    GroupSettings levels = meta.membership().membership().settings();
    return backup(meta.last(), date, levels.featureLevel(), levels.applicationLevel());
  }

  private ArchivedBackup backup(EntryId last, long date, int feature, int application) {
    String name =
        String.format(
            Locale.ROOT,
            "%020d-%d-%d-%d-%d.backup",
            last.index(),
            last.term(),
            date,
            feature,
            application);
    return new ArchivedBackup(
        path.resolve(name), last, Instant.ofEpochMilli(date), feature, application);
  }

  /// Returns the sealed segments, oldest first.
  List<ArchiveSegment> sealedSegments() throws IOException {
    return parseNames(".entries", 6).stream()
        .map(n -> new ArchiveSegment(n[0], n[1], n[2], n[3], n[4], n[5]))
        .toList();
  }

  List<Long> openSegments() throws IOException {
    return parseNames(".open", 1).stream().map(n -> n[0]).toList();
  }

  /// Returns the numbers in each name that consists of `count` numbers and the suffix.
  private List<long[]> parseNames(String suffix, int count) throws IOException {
    return disk.list(path).stream()
        .filter(name -> name.endsWith(suffix))
        .map(name -> name.substring(0, name.length() - suffix.length()).split("-", -1))
        .filter(parts -> Arrays.stream(parts).allMatch(part -> part.matches("0*[1-8]?\\d{1,18}")))
        .map(parts -> Arrays.stream(parts).mapToLong(Long::parseLong).toArray())
        .filter(numbers -> numbers.length == count)
        .toList();
  }

  long size(Path file) throws IOException {
    try (DiskFile open = disk.open(file)) {
      return open.size();
    }
  }

  Path openFile(long number) {
    return path.resolve(ArchiveSegment.openName(number));
  }

  Path sealedFile(ArchiveSegment segment) {
    return path.resolve(segment.sealedName());
  }

  Content readSealed(ArchiveSegment segment) throws IOException {
    Content content = read(sealedFile(segment), segment.number(), segment.bytes());
    return new Content(content.records(), content.extent(), !segment.equals(content.extent()));
  }

  /// Reads a segment that was listed as open, even if the archiver has sealed it since.
  Content readOpen(long number) throws IOException {
    try {
      return read(openFile(number), number, MAX_FILE_BYTES);
    } catch (NoSuchFileException _) {
      for (ArchiveSegment sealed : sealedSegments()) {
        if (sealed.number() == number) {
          return readSealed(sealed);
        }
      }
      return new Content(List.of(), null, false);
    }
  }

  private Content read(Path file, long number, long limit) throws IOException {
    try (DiskFile open = disk.open(file)) {
      ByteBuffer bytes =
          FieldCodec.buffer((int) Math.min(open.size(), Math.min(limit, MAX_FILE_BYTES)));
      open.read(bytes, 0);
      return parse(file, number, bytes.flip());
    } catch (NewerFormatException e) {
      throw new StorageException(file + ": " + e.getMessage(), e);
    }
  }

  private Content parse(Path file, long number, ByteBuffer bytes) throws StorageException {
    List<ArchiveRecord> records = new ArrayList<>();
    ArchiveSegment extent = null;
    int offset = 0;
    ArchiveRecord next = ArchiveRecord.decode(bytes, offset);
    while (next != null && (extent == null || extent.isContinuedBy(next))) {
      requireOwn(file, next.bootstrapId());
      extent = (extent == null ? ArchiveSegment.before(number, next) : extent).with(next);
      records.add(next);
      offset += next.bytes();
      next = ArchiveRecord.decode(bytes, offset);
    }
    // Each record is fsynced before the next is written, so only the last one can be torn.
    boolean corrupt =
        IntStream.range(offset + 1, bytes.limit())
            .anyMatch(at -> ArchiveRecord.startsAt(bytes, at));
    return new Content(records, extent, corrupt);
  }

  /// Reads a whole backup, and checks its checksums and its bootstrap ID.
  SnapshotMeta verifyBackup(Path file) throws IOException {
    SnapshotMeta meta;
    try {
      meta = BackupFormat.verify(disk, file);
    } catch (IOException e) {
      throw new StorageException(file + " cannot be used: " + e.getMessage(), e);
    }
    requireOwn(file, FoundingId.of(meta.founding()));
    return meta;
  }

  /// Verifies a published backup, and that it is the one that its name describes.
  EntryStamp verify(ArchivedBackup backup) throws IOException {
    SnapshotMeta meta = verifyBackup(backup.file());
    EntryId last = meta.last();
    if (!last.equals(backup.last())) {
      throw new StorageException(backup.file() + " is misnamed: it ends at entry " + last);
    }
    return EntryStamp.of(meta);
  }

  // A recovery or a restore reuses indexes and terms, so a mixed history would look valid.
  private void requireOwn(Path file, FoundingId found) throws StorageException {
    if (!found.equals(bootstrapId)) {
      throw new StorageException(
          file + " has bootstrap ID " + found + ", so it does not belong in this folder");
    }
  }
}
