package io.bowline.raft.storage.log;

import static io.bowline.raft.storage.directory.StorageFixture.append;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/// An overwrite reads the entry before it, only to check that time does not decrease.
class OverwriteAfterCorruptionTest {
  @Test
  void overwriteSucceedsAndTheEntryBeforeItStaysCorrupt() throws IOException {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = StorageFixture.bootstrap(disk, StorageFixture.SMALL);
    StorageFixture.saveBallot(storage, 2);
    append(storage, Entries.batch(1, 1, 1, 100));
    append(storage, Entries.batch(2, 1, 3, 100));
    BlockHeader first =
        LogBlockCorruptor.of(disk, 1).stream()
            .filter(b -> b.last().index() == 1)
            .toList()
            .getFirst();
    try (DiskFile file = disk.open(StorageFixture.segment(1))) {
      long payload = first.offset() + BlockHeader.HEADER_BYTES + Frame.HEADER_BYTES;
      file.write(ByteBuffer.allocate(10), payload);
    }
    EntryBatch replacement = Entries.batch(2, 2, 1, 50);

    append(storage, replacement);

    assertThat(Entries.texts(storage.read(2, 10_000))).isEqualTo(Entries.texts(replacement));
    assertThatThrownBy(() -> storage.read(1, 1)).hasRootCauseInstanceOf(CorruptFileException.class);
  }
}
