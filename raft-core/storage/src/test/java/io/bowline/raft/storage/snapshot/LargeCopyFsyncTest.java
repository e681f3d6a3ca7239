package io.bowline.raft.storage.snapshot;

import static io.bowline.raft.storage.snapshot.Snapshots.FREE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotMeta;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that each copy of a snapshot of 40 MiB is fsynced after 32 MiB, and again at its end.
class LargeCopyFsyncTest {
  private static final int STATE_MIB = 40;
  private static final SnapshotMeta META = Snapshots.meta(7);
  private static final EntryId LAST = META.last();

  private static SnapshotReader source;

  @TempDir private Path directory;

  /// The MiB that the file had reached at each fsync.
  private final List<Long> fsyncs = new ArrayList<>();

  private long writtenBytes;
  private boolean failsNextFsync;
  private final Disk disk =
      new InterceptingDisk(FileDisk.throughPageCache())
          .before(Operation.WRITE, call -> writtenBytes = call.end())
          .before(
              Operation.FORCE,
              _ -> {
                fsyncs.add(writtenBytes >> 20);
                if (failsNextFsync) {
                  failsNextFsync = false;
                  throw new IOException("Input/output error");
                }
              });

  @BeforeAll
  static void writeSource(@TempDir Path directory) throws IOException {
    SnapshotFiles files = new SnapshotFiles(FileDisk.throughPageCache(), directory, 0);
    publishIgnoringWriteErrors(files);
    source = files.open(LAST, FREE);
  }

  @AfterAll
  static void closeSource() throws IOException {
    source.close();
  }

  private static void publishIgnoringWriteErrors(SnapshotFiles files) throws IOException {
    try (SnapshotWriter writer = files.create(META, FREE)) {
      OutputStream state = writer.state(0);
      for (int i = 0; i < STATE_MIB; i++) {
        try {
          state.write(new byte[1 << 20]);
        } catch (IOException _) {
          // As a careless state machine would.
        }
      }
      writer.publish(/* verifies= */ false);
    }
  }

  private static void receiveAll(SnapshotFiles files) throws IOException {
    for (long at = 0; at < source.bytes(); ) {
      var chunk =
          new Message.SnapshotChunk(
              NodeId.of("n1"), 3, 1, META.id(), LAST, source.bytes(), at, source.chunk(at));
      at = files.store(chunk, FREE);
    }
  }

  @Test
  void localSnapshotIsFsyncedWhileItIsWritten() throws IOException {
    publishIgnoringWriteErrors(new SnapshotFiles(disk, directory, 0));

    assertThat(fsyncs).containsExactly(32L, 40L);
  }

  @Test
  void failedFsyncFailsTheSnapshotAlthoughTheStateMachineSwallowsIt() throws IOException {
    SnapshotFiles files = new SnapshotFiles(disk, directory, 0);
    failsNextFsync = true;

    assertThatIOException()
        .isThrownBy(() -> publishIgnoringWriteErrors(files))
        .withMessageContaining("Input/output error");
    assertThat(fsyncs).containsExactly(32L);
    assertThat(disk.list(directory)).isEmpty();
  }

  @Test
  void transferResumesAfterAFailedFsyncByRewritingAndFsyncingItsPrefix() throws IOException {
    SnapshotFiles files = new SnapshotFiles(disk, directory, 0);
    failsNextFsync = true;
    assertThatIOException().isThrownBy(() -> receiveAll(files));
    assertThat(files.complete(META.id(), FREE)).isNull();

    receiveAll(files);

    assertThat(files.complete(META.id(), FREE)).isEqualTo(META);
    assertThat(fsyncs).containsExactly(32L, 32L, 40L);
  }

  @Test
  void restoreFsyncsItsTemporaryCopyAndItsSnapshot() throws IOException {
    Path backup = directory.resolve("backup");
    try (OutputStream out = Files.newOutputStream(backup)) {
      BackupFormat.write(source, out::write);
    }

    try (InputStream in = Files.newInputStream(backup)) {
      BackupFormat.adopt(in, disk, directory.resolve("restored"), meta -> meta);
    }

    assertThat(fsyncs).containsExactly(32L, 32L, 40L);
  }
}
