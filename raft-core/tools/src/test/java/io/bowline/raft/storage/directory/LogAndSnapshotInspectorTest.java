package io.bowline.raft.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.inspect.LogInspector;
import io.bowline.raft.storage.directory.inspect.SnapshotInspector;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that the offline inspectors report what the next start would find.
class LogAndSnapshotInspectorTest {
  @TempDir Path directory;

  @BeforeEach
  void write() throws StorageException {
    SegmentedStorage provider =
        new SegmentedStorage(new FileDisk(), directory, StorageFixture.SMALL, Runnable::run);
    try (RaftStorage storage =
        StorageFixture.completeBootstrap(
            provider.bootstrap(
                StorageFixture.CLUSTER,
                StorageFixture.GROUP,
                StorageFixture.NODE,
                StorageFixture.INITIAL,
                new SplittableRandom(1)))) {
      StorageFixture.saveBallot(storage, 3);
      Snapshots.publish(Objects.requireNonNull(storage.snapshots()), 5, 0, 10);
      storage.resetAfter(Snapshots.meta(5), failure -> assertThat(failure).isNull());
      StorageFixture.append(storage, Entries.batch(6, 3, 2, 10));
      StorageFixture.append(storage, 7, Entries.batch(8, 3, 1, 10));
    }
  }

  @Test
  void readsLogThatStartsAfterSnapshot() throws IOException {
    LogInspector inspector = new LogInspector(directory);
    LogInspector.Log log = inspector.read();

    assertThat(inspector.commitIndex()).isEqualTo(7);
    assertThat(log.firstIndex()).isEqualTo(6);
    assertThat(log.lastIndex()).isEqualTo(8);
    assertThat(Entries.texts(log.read(7, 1_000))).containsExactly("7@3:10", "8@3:10");
    assertThat(log.read(5, 1_000).isEmpty()).isTrue();
    log.close();
    assertThatThrownBy(() -> log.read(7, 1)).hasMessageContaining("closed");
  }

  @Test
  void onlyFullVerificationFindsCorruptionAfterFirstChunk() throws IOException {
    Path file = directory.resolve(StorageFixture.DIRECTORY.relativize(Snapshots.file(5)));
    byte[] bytes = Files.readAllBytes(file);
    bytes[4096 + 65] ^= 1;
    Files.write(file, bytes);

    assertThat(SnapshotInspector.look(directory, false))
        .containsExactly(
            new SnapshotInspector.Found(
                new EntryId(5, 3), bytes.length, Snapshots.meta(5), null, false));
    assertThat(SnapshotInspector.look(directory, true).getFirst().damage()).contains("byte 4096");
  }
}
