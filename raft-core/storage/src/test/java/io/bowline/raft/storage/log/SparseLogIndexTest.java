package io.bowline.raft.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;

/// Tests that lookups return the file ranges with the requested entries, and little else.
class SparseLogIndexTest {
  private static final int ALIGNMENT = 512;

  private final SparseLogIndex index = new SparseLogIndex();
  private final Segment one = segment(1);
  private final Segment two = segment(2);

  private static Segment segment(long number) {
    SegmentHeader header =
        new SegmentHeader(
            ClusterId.of("cluster"),
            GroupId.of("group"),
            NodeId.of("n1"),
            new Incarnation(1, 1),
            number,
            ALIGNMENT,
            1,
            1,
            1,
            new EntryId(0, 0));
    return new Segment(Path.of("segment-" + number), header);
  }

  /// Adds a block of two entries with the given size.
  private void add(Segment in, long offset, long first, int bytes) {
    EntryId before = new EntryId(first - 1, first == 1 ? 0 : 1);
    EntryId last = new EntryId(first + 1, 1);
    index.add(
        in,
        new BlockHeader(
            BlockHeader.Kind.APPEND, 1, offset, 1, 0, 0, before, first, last, 2, bytes, 0, 0),
        0,
        null);
  }

  @Test
  void lookupReturnsAdjacentBlocksAsOneFileRange() {
    add(one, 512, 1, 100);
    add(one, 1024, 3, 100);

    assertThat(index.find(3, 1))
        .containsExactly(new SparseLogIndex.FileRange(one, 512, 1536, 0, 4, 0));
  }

  @Test
  void lookupSplitsFileRangesAtAGapOrSegmentBoundary() {
    add(one, 512, 1, 100);
    add(one, 2048, 3, 100);
    add(two, 2560, 5, 100);

    assertThat(index.find(1, 1 << 20))
        .containsExactly(
            new SparseLogIndex.FileRange(one, 512, 1024, 0, 2, 0),
            new SparseLogIndex.FileRange(one, 2048, 2560, 0, 4, 0),
            new SparseLogIndex.FileRange(two, 2560, 3072, 0, 6, 0));
  }

  @Test
  void lookupIsLimitedToRequestedBytes() {
    for (int block = 0; block < 5; block++) {
      add(one, 512 + block * 66_048L, 1 + 2 * block, SparseLogIndex.ANCHOR_BYTES);
    }

    assertThat(index.find(4, 1)).hasSize(1);
    assertThat(index.find(4, 100_000)).hasSize(3);
    assertThat(index.find(4, 100_000)[0].last()).isEqualTo(4);
    assertThat(index.find(0, 1)).isEmpty();
    assertThat(index.find(11, 1)).isEmpty();
  }

  @Test
  void indexingScansEntriesOnlyInBlocksLargerThanTheIndexInterval() {
    List<Integer> walked = new ArrayList<>();
    for (int bytes : List.of(100, SparseLogIndex.ANCHOR_BYTES, SparseLogIndex.ANCHOR_BYTES + 1)) {
      BlockHeader block =
          new BlockHeader(
              BlockHeader.Kind.APPEND,
              1,
              512,
              1,
              0,
              0,
              EntryId.ZERO,
              1,
              new EntryId(2, 1),
              2,
              bytes,
              0,
              0);
      index.add(one, block, 0, _ -> walked.add(bytes));
    }

    assertThat(walked).containsExactly(SparseLogIndex.ANCHOR_BYTES + 1);
  }

  @Test
  void removedSegmentIsNotKeptInMemory() {
    add(one, 512, 1, 100);
    add(two, 512, 3, 100);

    index.removeSegment(one);
    index.removeSegment(two);

    assertThat(index).extracting("segment", InstanceOfAssertFactories.ARRAY).containsOnlyNulls();
  }
}
