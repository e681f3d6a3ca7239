package io.bowline.raft.storage.log;

import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.recovered;
import static io.bowline.raft.storage.directory.StorageFixture.resume;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests a batch that is too large for one block.
class BlockSplitTest {
  private static final StorageOptions OPTIONS =
      StorageOptions.defaults().withSegmentBytes(16 << 20);

  @Test
  void largeOverwriteIsSplitBetweenEntriesAndSurvivesPowerCut() throws IOException {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = StorageFixture.bootstrap(disk, OPTIONS);
    EntryBatch old = Entries.batch(1, 1, 6, 10);
    // With their headers, only two of these entries fit in a block.
    EntryBatch large = Entries.batch(2, 2, 3, BlockHeader.MAX_BLOCK_BYTES / 3);
    List<String> expected = Entries.texts(EntryBatch.join(List.of(old.range(1, 1), large)));
    saveBallot(storage, 2);
    append(storage, old);

    append(storage, large);

    assertThat(LogBlockCorruptor.of(disk, 1))
        .filteredOn(block -> block.last().term() == 2)
        .extracting(BlockHeader::kind, BlockHeader::first, block -> block.last().index())
        .containsExactly(
            tuple(BlockHeader.Kind.OVERWRITE, 2L, 3L), tuple(BlockHeader.Kind.APPEND, 4L, 4L));
    assertThat(StorageFixture.contents(storage)).isEqualTo(expected);
    assertThat(recovered(resume(disk.afterPowerCut(false), OPTIONS))).isEqualTo(expected);
  }
}
