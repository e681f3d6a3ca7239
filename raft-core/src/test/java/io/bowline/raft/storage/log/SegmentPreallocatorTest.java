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

/** Tests stepwise preallocation, and space reservation for large writes. */
class SegmentPreallocatorTest {
  private static final long KIB = 1024;

  private final CrashDisk disk = new CrashDisk().inUnitsOf(4096);
  private long room = -1;

  /**
   * The offset up to which a simulated background task preallocates during the free space query.
   */
  private long meanwhile;

  private final DiskFile file =
      new ForwardingDiskFile(disk.create(Path.of("/zeros"))) {
        @Override
        public long roomToGrow() throws IOException {
          zeros.reach(meanwhile);
          return room;
        }
      };
  private final SegmentPreallocator zeros =
      new SegmentPreallocator(file, 0, SegmentPreallocator.FIRST_STEP);

  SegmentPreallocatorTest() throws IOException {}

  @Test
  void stepsDoubleUpToABoundAndEndAtTheLimit() throws IOException {
    for (long reached : new long[] {128, 384, 640, 700, 700}) {
      zeros.takeStep(700 * KIB);
      assertThat(zeros.reached()).isEqualTo(reached * KIB);
    }

    assertThat(disk.written()).isEqualTo(700 * KIB);
    assertThat(zeros.step()).isEqualTo(256 * KIB);
    assertThat(zeros.isShort((700 - 128) * KIB)).isFalse();
    assertThat(zeros.isShort((700 - 128) * KIB + 1)).isTrue();
  }

  @Test
  void theyAreWrittenInWholeUnits() throws IOException {
    zeros.reach(4096);
    assertThat(file.size()).isEqualTo(4096);
    zeros.reach(4097);
    assertThat(file.size()).isEqualTo(8192);
    assertThat(new SegmentPreallocator(file, 8191, 1).reached()).isEqualTo(4096);
  }

  @Test
  void aLargeWriteGetsRoomByTheFileSystemsWordAndGivesBackWhatItDidNotFill() throws IOException {
    zeros.reach(4 * KIB);
    room = (16 << 20) + 96 * KIB;
    zeros.reachForLarge(100 * KIB - 1);
    assertThat(zeros.reached()).isEqualTo(100 * KIB);
    assertThat(disk.written()).isEqualTo(4 * KIB);

    zeros.used(80 * KIB);
    assertThat(zeros.reached()).isEqualTo(80 * KIB);

    zeros.reach(100 * KIB);
    zeros.reachForLarge(100 * KIB);
    zeros.used(84 * KIB);
    assertThat(zeros.reached())
        .as("space that is already zero-filled stays allocated")
        .isEqualTo(100 * KIB);
  }

  @Test
  void zerosThatCameBehindALargeWriteMeanwhileStay() throws IOException {
    room = 1 << 30;
    zeros.reachForLarge(100 * KIB);
    zeros.reach(200 * KIB);

    zeros.used(80 * KIB);

    assertThat(zeros.reached()).isEqualTo(200 * KIB);
  }

  @Test
  void aLargeWriteLeavesAReserveAndGetsZerosWhereNobodyKnowsTheRoom() throws IOException {
    for (long little : new long[] {0, (16 << 20) + 100 * KIB - 1}) {
      room = little;
      assertThatThrownBy(() -> zeros.reachForLarge(100 * KIB))
          .hasMessageContaining("No space left");
    }

    room = -1;
    zeros.reachForLarge(100 * KIB);

    assertThat(disk.written()).isEqualTo(100 * KIB);
  }

  @Test
  void anotherThreadMayCloseItAndNothingIsWrittenThen() throws Exception {
    room = 1 << 30;
    zeros.reach(4 * KIB);
    zeros.reachForLarge(8 * KIB);
    zeros.used(8 * KIB);
    zeros.close();

    CompletableFuture.runAsync(zeros::close).get(10, TimeUnit.SECONDS);
    zeros.reach(100 * KIB);

    assertThat(disk.written()).isEqualTo(4 * KIB);
  }

  @Test
  void aLargeWriteNeedsNoReserveWhereTheBackgroundHasJustMadeItsRoom() throws IOException {
    room = 0;
    meanwhile = 100 * KIB;

    zeros.reachForLarge(100 * KIB);

    assertThat(zeros.reached()).isEqualTo(100 * KIB);
  }
}
