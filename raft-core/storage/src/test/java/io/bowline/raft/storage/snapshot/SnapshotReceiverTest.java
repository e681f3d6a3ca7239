package io.bowline.raft.storage.snapshot;

import static io.bowline.raft.storage.snapshot.Snapshots.FREE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CountingDisk;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests receiving a leader's snapshot in chunks, and resuming a partial transfer (durability.md
/// rule F7).
class SnapshotReceiverTest {
  private static final int STATE = 600_000;
  private static final EntryId LAST = new EntryId(7, 3);
  private static final Path TEMP = Snapshots.DIRECTORY.resolve(SnapshotReceiver.TEMP);

  private final CrashDisk sender = new CrashDisk();
  private final CrashDisk disk = new CrashDisk();
  private SnapshotReader sent;

  @BeforeEach
  void write() throws IOException {
    SnapshotFiles files = Snapshots.on(sender);
    Snapshots.publish(files, 7, 50_000, STATE);
    sent = files.open(LAST, FREE);
  }

  private Message.SnapshotChunk chunk(long offset) throws IOException {
    return chunk(sent.meta().id(), offset, sent.chunk(offset));
  }

  private Message.SnapshotChunk chunk(SnapshotId id, long offset, Payload bytes) {
    return new Message.SnapshotChunk(NodeId.of("n1"), 3, 1, id, LAST, sent.bytes(), offset, bytes);
  }

  private static byte[] bytes(Payload payload) {
    byte[] bytes = new byte[payload.length()];
    payload.view().get(bytes);
    return bytes;
  }

  private static SnapshotFiles files(CrashDisk on) throws IOException {
    return Snapshots.on(on);
  }

  private long sendFrom(SnapshotFiles receiver, long offset, int chunks) throws IOException {
    long at = offset;
    for (int i = 0; i < chunks && at < sent.bytes(); i++) {
      at = receiver.store(chunk(at), FREE);
    }
    return at;
  }

  @Test
  void snapshotIsPublishedOnceFullyReceived() throws IOException {
    SnapshotFiles files = files(disk);

    assertThat(sendFrom(files, 0, 2)).isLessThan(sent.bytes());
    assertThat(files.kept()).isEmpty();
    assertThat(sendFrom(files, files.store(chunk(0), FREE), 100)).isEqualTo(sent.bytes());
    assertThat(files.complete(sent.meta().id(), FREE)).isEqualTo(sent.meta());
    // Completing the same transfer again returns the same result.
    assertThat(files.complete(sent.meta().id(), FREE)).isEqualTo(sent.meta());

    Snapshots.assertIntact(files, LAST, 50_000, STATE);
    assertThat(disk.files()).containsExactly(Snapshots.file(7));
  }

  /// The leader repeats a chunk if the reply to the last one is lost.
  @Test
  void chunkOfAPublishedSnapshotIsAnsweredWithItsSizeAndNotStored() throws IOException {
    SnapshotFiles files = files(disk);
    sendFrom(files, 0, 100);
    files.complete(sent.meta().id(), FREE);

    assertThat(files.store(chunk(0), FREE)).isEqualTo(sent.bytes());
    assertThat(disk.files()).containsExactly(Snapshots.file(7));
    assertThat(files.complete(new SnapshotId(1, 2), FREE)).isNull();
  }

  @Test
  void longerPartialFileOfAnotherSnapshotIsNotReused() throws IOException {
    SnapshotFiles files = files(disk);
    disk.createDirectories(Snapshots.DIRECTORY);
    WholeFile.write(disk, TEMP, new byte[(int) sent.bytes() + 4096]);

    assertThat(sendFrom(files, 0, 100)).isEqualTo(sent.bytes());

    assertThat(files.complete(sent.meta().id(), FREE)).isEqualTo(sent.meta());
  }

  @Test
  void idleTransferReleasesItsFileAndResumes() throws IOException {
    CountingDisk counted = new CountingDisk(disk);
    SnapshotFiles files = Snapshots.on(counted);
    long at = sendFrom(files, 0, 2);

    files.suspendReceiving();
    assertThat(counted.open()).isZero();
    List<Integer> reread = new ArrayList<>();
    assertThat(files.store(chunk(0), reread::add)).isEqualTo(at);
    assertThat(reread).containsExactly(4096, (int) at - 4096);

    files.close();
    assertThat(counted.open()).isZero();
    assertThatThrownBy(() -> files.store(chunk(at), FREE)).hasMessageContaining("is closed");
  }

  @Test
  void snapshotFoundCorruptIsReceivedAgain() throws IOException {
    SnapshotFiles files = files(disk);
    sendFrom(files, 0, 100);
    files.complete(sent.meta().id(), FREE);

    files.damaged(LAST);

    assertThat(files.complete(sent.meta().id(), FREE)).isNull();
    assertThat(sendFrom(files, 0, 1)).isLessThan(sent.bytes());
    assertThat(sendFrom(files, 0, 100)).isEqualTo(sent.bytes());
    assertThat(files.complete(sent.meta().id(), FREE)).isEqualTo(sent.meta());
    Snapshots.assertIntact(files, LAST, 50_000, STATE);
  }

  @Test
  void transferResumesFromIntactPrefixAfterRestart() throws IOException {
    long at = sendFrom(files(disk), 0, 3);
    byte[] partial = disk.content(TEMP).clone();
    partial[partial.length / 2] ^= 1;

    SnapshotFiles again = files(disk);
    assertThat(again.store(chunk(0), FREE)).isEqualTo(at);
    again.close();
    disk.overwrite(TEMP, partial);
    long intactBytes = files(disk).store(chunk(at), FREE);

    assertThat(intactBytes).isPositive().isLessThan(at);
  }

  @Test
  void differentSnapshotRestartsTransfer() throws IOException {
    SnapshotFiles receiver = files(disk);
    sendFrom(receiver, 0, 3);
    Snapshots.publish(Snapshots.on(sender), 8, 50_000, STATE);
    SnapshotReader other = Snapshots.on(sender).open(new EntryId(8, 3), FREE);

    SnapshotId id = other.meta().id();
    assertThat(receiver.store(chunk(id, 4096, other.chunk(4096)), FREE)).isZero();
    assertThat(receiver.store(chunk(id, 0, other.chunk(0)), FREE)).isEqualTo(4096);
  }

  @Test
  void corruptChunkIsRequestedAgain() throws IOException {
    SnapshotFiles receiver = files(disk);
    byte[] bytes = bytes(sent.chunk(0));
    bytes[70] ^= 1;

    assertThat(receiver.store(chunk(sent.meta().id(), 0, Payload.of(bytes)), FREE)).isZero();
    assertThat(receiver.store(chunk(0), FREE)).isEqualTo(4096);
    Payload half = Payload.of(Arrays.copyOf(bytes(sent.chunk(4096)), 4096));
    assertThat(receiver.store(chunk(sent.meta().id(), 4096, half), FREE)).isEqualTo(4096);
  }

  /// The file is corrupted between receipt and verification. The transfer resumes at the corrupt
  /// chunk.
  @Test
  void snapshotCorruptedOnDiskIsNotPublished() throws IOException {
    SnapshotFiles files = files(disk);
    sendFrom(files, 0, 100);
    byte[] corrupt = disk.content(TEMP).clone();
    corrupt[corrupt.length - 10_000] ^= 1;
    disk.overwrite(TEMP, corrupt);

    assertThat(files.complete(sent.meta().id(), FREE)).isNull();
    long intactBytes = files.store(chunk(0), FREE);
    assertThat(intactBytes).isPositive().isLessThan(sent.bytes());
    assertThat(sendFrom(files, intactBytes, 100)).isEqualTo(sent.bytes());
    assertThat(files.complete(sent.meta().id(), FREE)).isEqualTo(sent.meta());
    assertThat(files.kept()).containsExactly(LAST);
  }

  /// Appends zeros to the received file, and expects the transfer to restart. A power cut can leave
  /// such a file, by persisting its length without its content.
  @Test
  void fileWithWrongLengthRestartsTransfer() throws IOException {
    SnapshotFiles files = files(disk);
    sendFrom(files, 0, 100);
    disk.overwrite(TEMP, Arrays.copyOf(disk.content(TEMP), (int) sent.bytes() + 4096));

    assertThat(files.complete(sent.meta().id(), FREE)).isNull();
    assertThat(sendFrom(files, files.store(chunk(0), FREE), 100)).isEqualTo(sent.bytes());
    assertThat(files.complete(sent.meta().id(), FREE)).isEqualTo(sent.meta());
  }

  @Test
  void transferIsRefusedWithoutEnoughFreeSpace() throws IOException {
    disk.limitTo(400_000);
    SnapshotFiles files = new SnapshotFiles(disk, Snapshots.DIRECTORY, 100_000);

    assertThatThrownBy(() -> files.store(chunk(0), FREE))
        .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.retryable()).isTrue())
        .hasMessageContaining("100000 of them are kept for the log");
    assertThat(disk.files()).isEmpty();
  }

  @Test
  void newerLocalSnapshotDiscardsPartialTransfer() throws IOException {
    SnapshotFiles files = files(disk);
    sendFrom(files, 0, 3);

    Snapshots.publish(files, 6, 10, 10);
    assertThat(disk.files()).contains(TEMP);
    Snapshots.publish(files, 8, 10, 10);

    assertThat(disk.files()).containsExactlyInAnyOrder(Snapshots.file(6), Snapshots.file(8));
  }

  /// The transfer must restart, because retrying the fsync could succeed without writing anything
  /// (durability.md rule D-e).
  @Test
  void failedFsyncRestartsTransfer() throws IOException {
    SnapshotFiles files = files(disk);
    sendFrom(files, 0, 100);
    disk.failFsync(1);

    assertThat(files.complete(sent.meta().id(), FREE)).isNull();
    assertThat(files.complete(sent.meta().id(), FREE)).isNull();

    assertThat(files.store(chunk(0), FREE)).isEqualTo(4096);
    sendFrom(files, 4096, 100);
    assertThat(files.complete(sent.meta().id(), FREE)).isEqualTo(sent.meta());
    Snapshots.assertIntact(files(disk.afterPowerCut(false)), LAST, 50_000, STATE);
  }

  /// After a failed fsync, readable chunks may exist only in the page cache, so they must be
  /// written again (durability.md rule D-h).
  @Test
  void restartRewritesChunksAfterFailedFsync() throws IOException {
    SnapshotFiles files = files(disk);
    long at = sendFrom(files, 0, 100);
    disk.failFsync(1);
    files.complete(sent.meta().id(), FREE);

    CrashDisk after = disk.afterProcessCrash();
    SnapshotFiles next = files(after);
    assertThat(next.store(chunk(at), FREE)).isEqualTo(at);
    assertThat(next.complete(sent.meta().id(), FREE)).isEqualTo(sent.meta());

    Snapshots.assertIntact(files(after.afterPowerCut(false)), LAST, 50_000, STATE);
  }

  @Test
  void failedWriteClosesFileAndTransferResumes() throws IOException {
    CountingDisk counted = new CountingDisk(disk);
    SnapshotFiles receiver = Snapshots.on(counted);
    long at = sendFrom(receiver, 0, 1);
    disk.limitTo(disk.used());

    assertThatThrownBy(() -> receiver.store(chunk(at), FREE))
        .hasMessageContaining("cannot store the leader's snapshot");
    assertThat(counted.open()).isZero();
    disk.limitTo(Long.MAX_VALUE);
    assertThat(sendFrom(receiver, at, 100)).isEqualTo(sent.bytes());
  }
}
