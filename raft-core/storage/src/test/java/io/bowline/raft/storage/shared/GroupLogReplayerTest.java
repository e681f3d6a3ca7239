package io.bowline.raft.storage.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.shared.format.MetadataCodec;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// Tests the replay of entries that the cleaner has copied out of index order.
class GroupLogReplayerTest {
  private static final int COPIES = 400_000;

  @Test
  void replaysCopiesWithoutAnObjectPerExtent() {
    GroupLogReplayer replayer = new GroupLogReplayer();
    long before = usedHeap();
    replayer.appended(Entries.batch(COPIES + 1, 2, 1, 1), COPIES + 1);
    for (int i = 0; i < COPIES; i++) {
      int index = (i + COPIES / 2) % COPIES + 1;
      replayer.moved(Entries.batch(index, index <= 10 ? 1 : 2, 1, 1), index);
    }

    // The running log needs 24 to 36 bytes per extent; a tree node with its key needs over 100.
    assertThat((usedHeap() - before) / COPIES).isLessThan(80);
    GroupLogIndex log =
        replayer.buildIndex(
            new Incarnation(1, 1), new MetadataCodec.LogStart(EntryId.ZERO, 0), new AtomicLong());
    assertThat(log.extentsFrom(1, Long.MAX_VALUE))
        .hasSize(COPIES + 1)
        .allMatch(extent -> extent.logPosition() == extent.first());
    assertThat(log.shape().runs()).extracting(run -> run.last()).containsExactly(10L, COPIES + 1L);
  }

  private static long usedHeap() {
    System.gc();
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
