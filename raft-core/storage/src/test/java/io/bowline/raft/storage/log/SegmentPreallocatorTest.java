package io.bowline.raft.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Tests stepwise preallocation, and space reservation for large writes.
class SegmentPreallocatorTest {
  private static final long KIB = 1024;

  private final CrashDisk disk = new CrashDisk().withWriteUnit(4096);
  private long freeBytes = -1;

  /// Simulates a race: while the preallocator asks the file for its free space, the test
  /// preallocates up to this offset, as a background task might.
  private long concurrentAllocationEnd;

  private final DiskFile file =
      new ForwardingDiskFile(disk.create(Path.of("/zeros"))) {
        @Override
        public long roomToGrow() throws IOException {
          preallocator.allocateTo(concurrentAllocationEnd);
          return freeBytes;
        }
      };
  private final SegmentPreallocator preallocator =
      new SegmentPreallocator(file, 0, SegmentPreallocator.FIRST_STEP);

  SegmentPreallocatorTest() throws IOException {}

  @Test
  void preallocationSizeDoublesUpToAMaximumAndStopsAtTheFileLimit() throws IOException {
    for (long reached : new long[] {128, 384, 640, 700, 700}) {
      preallocator.allocateNextStep(700 * KIB);
      assertThat(preallocator.allocatedEnd()).isEqualTo(reached * KIB);
    }

    assertThat(disk.written()).isEqualTo(700 * KIB);
    assertThat(preallocator.step()).isEqualTo(256 * KIB);
    assertThat(preallocator.isRunningLow((700 - 128) * KIB)).isFalse();
    assertThat(preallocator.isRunningLow((700 - 128) * KIB + 1)).isTrue();
  }

  @Test
  void preallocationIsAlignedToWriteUnit() throws IOException {
    preallocator.allocateTo(4096);
    assertThat(file.size()).isEqualTo(4096);
    preallocator.allocateTo(4097);
    assertThat(file.size()).isEqualTo(8192);
    assertThat(new SegmentPreallocator(file, 8191, 1).allocatedEnd()).isEqualTo(4096);
  }

  @Test
  void largeWriteReservesSpaceWithoutZeroFillingAndReleasesTheUnusedPart() throws IOException {
    preallocator.allocateTo(4 * KIB);
    freeBytes = (16 << 20) + 96 * KIB;
    preallocator.reserveForLargeWrite(100 * KIB - 1);
    assertThat(preallocator.allocatedEnd()).isEqualTo(100 * KIB);
    assertThat(disk.written()).isEqualTo(4 * KIB);

    preallocator.releaseUnused(80 * KIB);
    assertThat(preallocator.allocatedEnd()).isEqualTo(80 * KIB);

    preallocator.allocateTo(100 * KIB);
    preallocator.reserveForLargeWrite(100 * KIB);
    preallocator.releaseUnused(84 * KIB);
    assertThat(preallocator.allocatedEnd())
        .as("space that is already zero-filled stays allocated")
        .isEqualTo(100 * KIB);
  }

  @Test
  void releasingAReservationKeepsSpaceThatWasPreallocatedAfterIt() throws IOException {
    freeBytes = 1 << 30;
    preallocator.reserveForLargeWrite(100 * KIB);
    preallocator.allocateTo(200 * KIB);

    preallocator.releaseUnused(80 * KIB);

    assertThat(preallocator.allocatedEnd()).isEqualTo(200 * KIB);
  }

  @Test
  void largeWriteFailsIfFreeSpaceIsLowAndZeroFillsIfItIsUnknown() throws IOException {
    for (long little : new long[] {0, (16 << 20) + 100 * KIB - 1}) {
      freeBytes = little;
      assertThatThrownBy(() -> preallocator.reserveForLargeWrite(100 * KIB))
          .hasMessageContaining("No space left");
    }

    freeBytes = -1;
    preallocator.reserveForLargeWrite(100 * KIB);

    assertThat(disk.written()).isEqualTo(100 * KIB);
  }

  @Test
  void smallWriteAfterLargeOnesMayUseTheSafetyMargin() throws IOException {
    freeBytes = 1 << 20;

    preallocator.reserveForLargeWrite(4 * KIB);

    assertThat(disk.written()).isEqualTo(4 * KIB);
  }

  @Test
  void closeFromAnyThreadStopsPreallocation() throws Exception {
    freeBytes = 1 << 30;
    preallocator.allocateTo(4 * KIB);
    preallocator.reserveForLargeWrite(8 * KIB);
    preallocator.releaseUnused(8 * KIB);
    preallocator.close();

    CompletableFuture.runAsync(preallocator::close).get(60, TimeUnit.SECONDS);
    preallocator.allocateTo(100 * KIB);

    assertThat(disk.written()).isEqualTo(4 * KIB);
  }

  @Test
  void largeWriteSucceedsOnAFullDiskIfItsSpaceWasPreallocatedMeanwhile() throws IOException {
    freeBytes = 0;
    concurrentAllocationEnd = 100 * KIB;

    preallocator.reserveForLargeWrite(100 * KIB);

    assertThat(preallocator.allocatedEnd()).isEqualTo(100 * KIB);
  }
}
