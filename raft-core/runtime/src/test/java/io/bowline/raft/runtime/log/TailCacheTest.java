package io.bowline.raft.runtime.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Frame;
import org.junit.jupiter.api.Test;

public class TailCacheTest {
  private static final Peer SLOW = new Peer(NodeId.of("slow"), new Incarnation(1, 1));
  private static final int PAYLOAD = 60;
  private static final int FRAME = Frame.HEADER_BYTES + PAYLOAD;

  public static EntryBatch batch(long first, int count, long term) {
    EntryBatch.Builder builder =
        EntryBatch.builder(new EntryId(first, term), count, (long) count * PAYLOAD, 1);
    for (int i = 0; i < count; i++) {
      builder.add(EntryType.COMMAND, new byte[PAYLOAD]);
    }
    return builder.build();
  }

  @Test
  void readsAcrossBatchesUpToByteLimit() {
    TailCache tail = new TailCache(1 << 20);
    tail.append(batch(1, 3, 1));
    tail.append(batch(4, 3, 1));

    EntryBatch cut = tail.read(2, 100, 3 * FRAME);

    assertThat(cut).isNotNull();
    assertThat(cut.firstIndex()).isEqualTo(2);
    assertThat(cut.lastIndex()).isEqualTo(4);
  }

  @Test
  void readReturnsOneEntryEvenIfOverByteLimit() {
    TailCache tail = new TailCache(1 << 20);
    tail.append(batch(1, 3, 1));

    EntryBatch cut = tail.read(3, 3, 1);

    assertThat(cut).isNotNull();
    assertThat(cut.count()).isEqualTo(1);
  }

  @Test
  void neverEvictsEntriesThatAreNotYetDurable() {
    TailCache tail = new TailCache(FRAME);
    tail.append(batch(1, 2, 1));
    tail.append(batch(3, 2, 1));
    tail.append(batch(5, 2, 1));

    assertThat(tail.read(1, 9, 1)).isNotNull();
    tail.setDurableIndex(4);

    assertThat(tail.read(1, 9, 1)).isNull();
    assertThat(tail.read(4, 9, 1)).isNull();
    assertThat(tail.read(5, 9, 1)).isNotNull();
  }

  @Test
  void evictsEntriesOnceAppliedAndSentToAllPeers() {
    TailCache tail = threeDurableBatches();

    tail.setAppliedIndex(6);
    assertThat(tail.read(1, 9, 1)).as("a peer still needs the entry").isNotNull();

    tail.resetReaders().onSent(SLOW, 3);
    tail.setAppliedIndex(6);

    assertThat(tail.read(2, 9, 1)).isNull();
    assertThat(tail.read(3, 9, 1)).as("the peer has read only part of the batch").isNotNull();
  }

  @Test
  void retainsUnappliedEntries() {
    TailCache tail = threeDurableBatches();
    // Simulate a role change, after which the cache no longer keeps entries for peers.
    tail.resetReaders();

    tail.setAppliedIndex(1);
    assertThat(tail.read(2, 9, 1)).isNotNull();

    tail.setAppliedIndex(4);
    assertThat(tail.read(4, 9, 1)).isNull();
    assertThat(tail.read(5, 9, 1)).isNotNull();
  }

  @Test
  void peerLaggingBeyondCacheDoesNotPreventEviction() {
    TailCache tail = threeDurableBatches();
    tail.append(batch(7, 2, 1));
    tail.append(batch(9, 2, 1)); // the cache is now two batches over its size limit
    tail.setAppliedIndex(6);
    assertThat(tail.read(2, 9, 1)).isNull();
    assertThat(tail.read(7, 9, 1)).as("not durable").isNotNull();

    tail.setDurableIndex(10);
    tail.setAppliedIndex(10);

    assertThat(tail.read(8, 10, 1)).isNull();
    assertThat(tail.read(9, 10, 1)).isNotNull();
  }

  /// Returns a cache that holds the durable entries 1-6 in three batches of two, with a peer that
  /// needs entry 2 next. The cache may keep three batches while they are needed, and one after they
  /// have been applied and sent.
  private static TailCache threeDurableBatches() {
    TailCache tail = new TailCache(6L * FRAME, 2L * FRAME);
    tail.append(batch(1, 2, 1));
    tail.append(batch(3, 2, 1));
    tail.append(batch(5, 2, 1));
    tail.resetReaders().onSent(SLOW, 1);
    tail.setDurableIndex(6);
    return tail;
  }

  @Test
  void overwriteDropsLaterEntries() {
    TailCache tail = new TailCache(1 << 20);
    tail.append(batch(1, 4, 1));
    tail.append(batch(5, 4, 1));
    tail.setDurableIndex(8);

    tail.append(batch(3, 2, 2));

    EntryBatch cut = tail.read(1, 100, 1 << 20);
    assertThat(cut).isNotNull();
    assertThat(cut.last()).isEqualTo(new EntryId(4, 2));
    assertThat(cut.termAt(2)).isEqualTo(1);
    assertThat(tail.read(5, 9, 1)).isNull();
    assertThat(tail.bytes()).isEqualTo(4L * FRAME);
  }

  @Test
  void ringGrowsToHoldManyBatches() {
    TailCache tail = new TailCache(Long.MAX_VALUE);

    for (int i = 1; i <= 1000; i++) {
      tail.append(batch(i, 1, 1));
    }

    EntryBatch cut = tail.read(1, 1000, Long.MAX_VALUE);
    assertThat(cut).isNotNull();
    assertThat(cut.count()).isEqualTo(1000);
  }

  @Test
  void activeGroupsShareTheAllowanceForConsumedEntries() {
    long batchBytes = batch(1, 1, 1).byteLength();
    CacheBudget host = new CacheBudget(1 << 30);
    host.addActiveGroups(10);
    TailCache shared = new TailCache(1 << 20, 40 * batchBytes);
    shared.setBudget(host);
    for (int index = 1; index <= 9; index++) {
      shared.append(batch(index, 1, 1));
    }
    shared.setDurableIndex(9);
    assertThat(shared.bytes()).isEqualTo(9 * batchBytes);

    shared.setAppliedIndex(9);

    assertThat(shared.bytes()).isEqualTo(4 * batchBytes);
  }

  @Test
  void newestBatchAboveTheHostShareIsEvictedOnceApplied() {
    TailCache shared = new TailCache(1 << 20);
    shared.setBudget(new CacheBudget(100));
    shared.append(batch(1, 30, 1));
    shared.setDurableIndex(30);
    assertThat(shared.bytes()).isPositive();

    shared.setAppliedIndex(30);
    assertThat(shared.bytes()).isZero();
  }
}
