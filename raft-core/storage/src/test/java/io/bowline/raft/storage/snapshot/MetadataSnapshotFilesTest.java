package io.bowline.raft.storage.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/// Tests how [SnapshotFiles] keeps metadata snapshots and full ones apart.
class MetadataSnapshotFilesTest {
  private final CrashDisk disk = new CrashDisk();
  private final SnapshotFiles files = Snapshots.on(disk);

  MetadataSnapshotFilesTest() throws IOException {}

  private void publishMetadata(long index, boolean replacesFull) throws IOException {
    files.publishMetadata(Snapshots.metaAtLevel3(index), replacesFull);
  }

  @Test
  void newestFullSnapshotOutlivesMetadataUntilItIsDiscarded() throws IOException {
    Snapshots.publish(files, 5, 0, 10);
    for (long index = 6; index <= 8; index++) {
      publishMetadata(index, false);
    }
    assertThat(Snapshots.on(disk).kept()).map(EntryId::index).containsExactly(8L, 7L, 5L);

    try (SnapshotReader reader = files.open(new EntryId(5, 3), Snapshots.FREE)) {
      files.discardFull(8);
      assertThat(files.keptFull()).containsExactly(reader.meta().last());
    }
    files.discardFull(5);
    assertThat(files.keptFull()).hasSize(1);
    files.discardFull(6);

    assertThat(Snapshots.on(disk).kept()).map(EntryId::index).containsExactly(8L, 7L);
  }

  @Test
  void snapshotWithACorruptFirstChunkDoesNotReplaceTheFullOne() throws IOException {
    Snapshots.publish(files, 5, 0, 10);
    publishMetadata(6, false);
    publishMetadata(7, false);
    Path corrupt = files.path(new EntryId(6, 3));
    byte[] bytes = disk.content(corrupt);
    bytes[30] ^= 1;
    disk.overwrite(corrupt, bytes);
    SnapshotFiles restarted = Snapshots.on(disk);

    restarted.settle();

    assertThat(restarted.stored()).map(EntryId::index).containsExactly(5L, 6L, 7L);

    Snapshots.publish(restarted, 8, 0, 10);

    assertThat(restarted.stored()).map(EntryId::index).containsExactly(7L, 8L);
  }

  @Test
  void metadataReplacesAFullSnapshotOfTheSameEntryOnlyOnRequest() throws IOException {
    publishMetadata(5, false);
    Snapshots.publish(files, 5, 0, 0);
    publishMetadata(5, false);
    assertThat(files.keptFull()).as("an empty state is still a state").hasSize(1);

    publishMetadata(5, true);

    assertThat(files.keptFull()).isEmpty();
    assertThat(files.kept()).hasSize(1);
  }

  @Test
  void metadataSnapshotIsNeverReadAsStateBackedUpOrReceived() throws IOException {
    publishMetadata(5, false);
    SnapshotFiles follower = Snapshots.on(new CrashDisk());

    try (SnapshotReader reader = files.open(new EntryId(5, 3), Snapshots.FREE)) {
      assertThatThrownBy(() -> reader.state().read()).hasMessageContaining("holds no state");
      assertThatThrownBy(() -> BackupFormat.write(reader, _ -> {}))
          .hasMessageContaining("holds no state");
      for (long offset = 0; offset < reader.bytes(); ) {
        offset =
            follower.store(
                new Message.SnapshotChunk(
                    NodeId.of("n2"),
                    3,
                    1,
                    reader.meta().id(),
                    reader.meta().last(),
                    reader.bytes(),
                    offset,
                    reader.chunk(offset)),
                Snapshots.FREE);
      }
      assertThat(follower.complete(reader.meta().id(), Snapshots.FREE)).isNull();
    }

    assertThat(follower.kept()).isEmpty();
  }
}
