package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests when a disk counts as stalled, or as full for too long. */
class LocalWriteStateTest {
  private final LocalWriteState disk = new LocalWriteState(100, 0);

  @Test
  void aStallCountsFromTheOldestWriteThatWaitsOrFromTheLastThatCameBack() {
    assertThat(disk.stalls(5_000)).as("no write is pending").isFalse();
    long first = disk.writeBallot(5_000);
    disk.writeEntries(1, 1, 5_150);
    assertThat(disk.stalls(5_199)).isFalse();
    assertThat(disk.stalls(5_200)).isTrue();

    disk.durable(first, 5_200);
    disk.durable(first, 5_300); // a duplicate is not progress

    assertThat(disk.stalls(5_399)).isFalse();
    assertThat(disk.stalls(5_400)).isTrue();
  }

  @Test
  void aFullDiskCountsFromTheFirstWordOfIt() {
    disk.room(false, 5_000);
    disk.room(false, 5_050);
    assertThat(disk.staysFull(5_099)).isFalse();
    assertThat(disk.staysFull(5_100)).isTrue();

    disk.room(true, 5_100);

    assertThat(disk.staysFull(9_000)).isFalse();
  }
}
