package io.bowline.raft.storage.shared.format;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Tests the size estimates from which a restarted group schedules its next snapshot.
class EntryExtentListTest {
  private static final long LARGE = RecordKind.HEADER_BYTES + 100_000;

  @Test
  void estimateIgnoresTheSizesOfEarlierEntries() {
    EntryExtentList extents = new EntryExtentList();
    extents.add(new EntryExtent(1, 10_000, 0, 100_000, 0));
    for (long index = 10_001; index <= 15_000; index++) {
      extents.add(new EntryExtent(index, index, 0, 100_000, 0));
    }

    assertThat(extents.bytesFrom(1)).isEqualTo(5_001 * LARGE);
    assertThat(extents.bytesFrom(5_001)).isEqualTo(5_000 * LARGE + LARGE / 2);
    assertThat(extents.bytesFrom(14_991)).isEqualTo(10 * LARGE);
    assertThat(extents.bytesFrom(15_001)).isZero();
  }
}
