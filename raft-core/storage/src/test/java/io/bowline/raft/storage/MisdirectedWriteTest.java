package io.bowline.raft.storage;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.INITIAL;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static io.bowline.raft.storage.directory.StorageFixture.SMALL;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static io.bowline.raft.storage.directory.StorageFixture.segment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Puts bytes with valid checksums where they do not belong, in the files of an open storage.
class MisdirectedWriteTest {
  private static final int PAGE = 4096;

  private final CrashDisk disk = new CrashDisk();
  private final SplittableRandom random = new SplittableRandom(1);

  private static EntryBatch entry(long index, String command) {
    byte[] payload = command.getBytes(StandardCharsets.US_ASCII);
    return EntryBatch.builder(new EntryId(index, 1), 1, payload.length, index * 1000)
        .add(EntryType.COMMAND, payload)
        .build();
  }

  /// Overwrites the frame of a stored command with another entry of the same size.
  private void replaceFrame(Path file, String command, EntryBatch other) {
    byte[] content = disk.content(file);
    int at = new String(content, StandardCharsets.ISO_8859_1).indexOf(command) - Frame.HEADER_BYTES;
    other.writeTo((bytes, from, length) -> System.arraycopy(bytes, from, content, at, length));
  }

  private static void assertCorrupt(ThrowingCallable read) {
    assertThatThrownBy(read).matches(CorruptFileException::caused, "reports corruption");
  }

  private static void verify(StoredFile file) throws IOException {
    StoredFile.Verified part = file.verify(0);
    while (!part.isLast()) {
      part = file.verify(part.end());
    }
  }

  private static StoredFile storedFile(RaftStorage storage, Path path) {
    return storage.storedFiles().stream()
        .filter(file -> file.path().equals(path))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void sharedLogNeitherServesNorCopiesAnotherGroupsEntry() throws IOException {
    GroupId group = GroupId.of("b");
    SharedLog log =
        SharedLog.open(
            DIRECTORY,
            CLUSTER,
            NODE,
            SMALL,
            new SharedLog.Dependencies(disk, Runnable::run, Runnable::run, random));
    RaftStorage storage =
        StorageFixture.completeBootstrap(
            log.storageProvider(group).bootstrap(CLUSTER, group, NODE, INITIAL, random));
    saveBallot(storage, 1);
    append(storage, entry(1, "command of b"));
    replaceFrame(segment(1), "command of b", entry(1, "command of a"));
    StoredFile check = log.storedFiles().get(1);

    assertCorrupt(() -> verify(check));
    check.repair();

    assertThat(check.repair()).isEqualTo(Map.of(group, 1L));
    assertThat(disk.exists(segment(1))).isTrue();
    assertCorrupt(() -> storage.read(1, 1));
  }

  /// With many earlier entries, a read starts inside a block, and a check takes several steps.
  @ParameterizedTest
  @ValueSource(ints = {1, 1200})
  void groupLogRejectsAnEntryOfAnotherLog(int earlier) throws IOException {
    RaftStorage storage = StorageFixture.bootstrap(disk);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, earlier, 1000));
    append(
        storage, Entries.batch(earlier + 1, 1, earlier, 1000), entry(2 * earlier + 1, "its own"));
    verify(storedFile(storage, segment(1)));

    replaceFrame(segment(1), "its own", entry(2 * earlier + 1, "foreign"));

    assertCorrupt(() -> storage.read(2 * earlier + 1, 1));
    assertCorrupt(() -> verify(storedFile(storage, segment(1))));
  }

  @Test
  void checkRejectsASealedSegmentWithAMisplacedEntryDespiteItsIntactFooter() throws IOException {
    RaftStorage storage = StorageFixture.bootstrap(disk, SMALL);
    saveBallot(storage, 1);
    append(storage, entry(1, "its own"));
    for (int index = 2; !disk.exists(segment(2)); index++) {
      append(storage, Entries.batch(index, 1, 1, 20_000));
    }
    verify(storedFile(storage, segment(1)));

    replaceFrame(segment(1), "its own", entry(9, "foreign"));

    assertCorrupt(() -> verify(storedFile(storage, segment(1))));
  }

  @Test
  void checkRejectsTheVoteOfAnotherReplica() throws IOException {
    RaftStorage storage = StorageFixture.bootstrap(disk);
    CrashDisk other = new CrashDisk();
    StorageFixture.on(other)
        .bootstrap(CLUSTER, StorageFixture.GROUP, NODE, INITIAL, new SplittableRandom(2));

    System.arraycopy(
        other.content(StorageFixture.BALLOT), 0, disk.content(StorageFixture.BALLOT), 0, PAGE);

    assertCorrupt(() -> verify(storedFile(storage, StorageFixture.BALLOT)));
  }

  @Test
  void checkRejectsAChunkOfAnotherSnapshot() throws IOException {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 5, 0, 100);
    Snapshots.publish(files, 9, 0, 100);

    System.arraycopy(
        disk.content(Snapshots.file(5)), PAGE, disk.content(Snapshots.file(9)), PAGE, PAGE);

    assertCorrupt(() -> files.verifyChunk(Snapshots.meta(9).last(), PAGE));
  }

  @Test
  void startIgnoresASnapshotWhoseMetadataNamesAnotherIndex() throws IOException {
    Snapshots.publish(Snapshots.on(disk), 5, 0, 100);
    Snapshots.publish(Snapshots.on(disk), 9, 0, 100);
    CrashDisk other = new CrashDisk();
    Snapshots.publish(Snapshots.on(other), 70, 0, 100);

    System.arraycopy(
        other.content(Snapshots.file(70)), 0, disk.content(Snapshots.file(9)), 0, PAGE);

    assertThat(Snapshots.on(disk).newest()).isEqualTo(Snapshots.meta(5));
  }
}
