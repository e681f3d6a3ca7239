package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Tests when a disk counts as stalled, or as full for too long.
class LocalWriteStateTest {
  private final LocalWriteState disk = new LocalWriteState(100, 0);

  @Test
  void stallIsTimedFromOldestPendingWriteOrLastCompletion() {
    assertThat(disk.isStalled(5_000)).as("no write is pending").isFalse();
    long first = disk.writeTermAndVote(5_000);
    disk.writeEntries(1, 1, 5_150);
    assertThat(disk.isStalled(5_199)).isFalse();
    assertThat(disk.isStalled(5_200)).isTrue();

    disk.onDurable(first, 5_200);
    assertThat(disk.isStalled(5_399)).isFalse();
    assertThat(disk.isStalled(5_400)).isTrue();

    disk.onDurable(first, 5_400); // the disk has finished other work
    assertThat(disk.durableIndex()).isZero();
    assertThat(disk.isStalled(5_599)).isFalse();
    assertThat(disk.isStalled(5_600)).isTrue();
  }

  @Test
  void fullDiskIsTimedFromFirstReport() {
    disk.setSpaceAvailable(false, 5_000);
    disk.setSpaceAvailable(false, 5_050);
    assertThat(disk.isFullTooLong(5_099)).isFalse();
    assertThat(disk.isFullTooLong(5_100)).isTrue();

    disk.setSpaceAvailable(true, 5_100);

    assertThat(disk.isFullTooLong(9_000)).isFalse();
  }
}
