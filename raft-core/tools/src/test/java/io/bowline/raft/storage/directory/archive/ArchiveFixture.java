package io.bowline.raft.storage.directory.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome.Committed;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.directory.archive.Archiver.PendingBackup;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import io.bowline.raft.storage.snapshot.SnapshotWriter;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// Drives an archiver with the replies of a group in term 3, which stamps entry n at n seconds.
public final class ArchiveFixture {
  public static final Path DIRECTORY = Path.of("/archive");
  public static final FoundingId ID = FoundingId.of(Snapshots.meta(1).founding());
  public static final Path FOLDER = DIRECTORY.resolve("orders." + ID);
  static final long HOUR = 3_600_000;

  final Disk disk;
  final Archiver archiver;

  /// Creates an archiver that takes a backup every hour, and keeps two hours.
  public ArchiveFixture(Disk disk) {
    this(disk, "shop", new ArchivePolicy(Duration.ofHours(1), Duration.ofHours(2)));
  }

  ArchiveFixture(Disk disk, String cluster, ArchivePolicy policy) {
    this.disk = disk;
    this.archiver = new Archiver(disk, DIRECTORY, cluster, GroupId.of("orders"), policy);
  }

  static EntryBatch entries(long first, long last, int payloadBytes) {
    List<EntryBatch> all = new ArrayList<>();
    for (long index = first; index <= last; index++) {
      all.add(
          EntryBatch.builder(new EntryId(index, 3), 1, payloadBytes, index * 1_000_000_000)
              .add(EntryType.COMMAND, Snapshots.content(index, payloadBytes))
              .build());
    }
    return EntryBatch.join(all);
  }

  static Committed<AppliedEntries> reply(EntryBatch entries, long applied, long clock) {
    return new Committed<>(
        ID, applied, new AppliedEntries(entries, clock, applied * 1_000_000_000));
  }

  /// Archives a reply without entries.
  public boolean mark(long applied, long clock) throws IOException {
    return archiver.append(reply(EntryBatch.EMPTY, applied, clock), clock);
  }

  /// Archives the entries from the archiver's next index to `last`.
  public void appendUpTo(long last, long clock) throws IOException {
    EntryBatch entries = entries(archiver.nextIndex(), last, 200);
    assertThat(archiver.append(reply(entries, last, clock), clock)).isTrue();
  }

  /// Archives a mark and a backup of the same index.
  public ArchiveFixture begin(long index, long clock) throws IOException {
    assertThat(mark(index, clock)).isTrue();
    backUp(index, clock);
    return this;
  }

  ArchivedBackup backUp(long index, long clock) throws IOException {
    SnapshotMeta meta = Snapshots.meta(index);
    long time = index * 1_000_000_000;
    return store(
        backupBytes(
            new SnapshotMeta(meta.id(), meta.last(), time, meta.founding(), meta.membership())),
        clock);
  }

  ArchivedBackup store(byte[] bytes, long clock) throws IOException {
    try (PendingBackup backup = archiver.beginBackup(clock)) {
      backup.write(bytes);
      return backup.publish(clock);
    }
  }

  static byte[] backupBytes(SnapshotMeta meta) throws IOException {
    SnapshotFiles files = Snapshots.on(new CrashDisk());
    try (SnapshotWriter writer = files.create(meta, Snapshots.FREE)) {
      writer.publish();
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (SnapshotReader reader = files.open(meta.last(), Snapshots.FREE)) {
      BackupFormat.write(reader, out::write);
    }
    return out.toByteArray();
  }

  Archive archive() throws IOException {
    return Archive.find(disk, FOLDER).getFirst();
  }

  /// Returns the target for a time, after checking that all its entries can be read.
  Archive.Target restoreTo(long millis) throws IOException {
    Archive.Target target =
        ArchiveSearch.locate(Archive.find(disk, DIRECTORY), Instant.ofEpochMilli(millis));
    long last = target.backup().last().index();
    Archive.Cursor cursor = target.entries();
    for (DatedEntries batch = cursor.next(); batch != null; batch = cursor.next()) {
      assertThat(batch.entries().firstIndex()).isEqualTo(last + 1);
      last = batch.entries().lastIndex();
    }
    assertThat(last).isEqualTo(target.last().index());
    return target;
  }

  long indexAt(long millis) throws IOException {
    return restoreTo(millis).last().index();
  }

  List<Path> files(String suffix) throws IOException {
    return disk.list(FOLDER).stream().filter(n -> n.endsWith(suffix)).map(FOLDER::resolve).toList();
  }

  static void flipByte(CrashDisk disk, Path file, int offset) {
    byte[] bytes = disk.content(file).clone();
    bytes[Math.floorMod(offset, bytes.length)] ^= 1;
    disk.overwrite(file, bytes);
  }
}
