package io.bowline.raft.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the log's I/O cost: bytes read per entry, and preallocation.
class LogIoCostTest {
  private static final int KIB = 1024;

  private final CrashDisk files = new CrashDisk();
  private final ArrayDeque<Runnable> background = new ArrayDeque<>();
  private long bytesRead;
  private int reads;
  private long last;

  private final Disk disk =
      new ForwardingDisk(files) {
        @Override
        protected DiskFile wrap(DiskFile file) {
          return new ForwardingDiskFile(file) {
            @Override
            public long roomToGrow() {
              return 1L << 40;
            }

            @Override
            public int read(ByteBuffer target, long position) throws IOException {
              reads++;
              bytesRead += target.remaining();
              return super.read(target, position);
            }
          };
        }
      };

  private final SegmentedStorage provider =
      new SegmentedStorage(
          disk,
          StorageFixture.DIRECTORY,
          StorageFixture.PACKED.withSegmentBytes(1024 * KIB),
          background::add);
  private RaftStorage storage =
      StorageFixture.completeBootstrap(
          provider.bootstrap(
              StorageFixture.CLUSTER,
              StorageFixture.GROUP,
              StorageFixture.NODE,
              StorageFixture.INITIAL,
              new SplittableRandom(1)));

  LogIoCostTest() throws StorageException {
    StorageFixture.saveBallot(storage, 1);
  }

  /// Appends a log block of exactly this size. Returns the bytes that the append itself wrote to
  /// disk, excluding background preallocation.
  private long append(int kibibytes) {
    long before = files.written();
    StorageFixture.append(
        storage,
        Entries.batch(
            ++last, 1, 1, kibibytes * KIB - BlockHeader.HEADER_BYTES - Frame.HEADER_BYTES));
    return files.written() - before;
  }

  private void runBackground() {
    while (!background.isEmpty()) {
      background.remove().run();
    }
  }

  private List<String> preparedFiles() {
    return files.list(StorageFixture.LOG).stream()
        .filter(name -> name.endsWith(NextSegmentPreparer.READY))
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"1, false", "1, true", "100, false", "100, true"})
  void readingOneEntryOfALargeBlockTakesOneSmallDiskRead(int blocks, boolean restarted)
      throws StorageException {
    int half = 400 / blocks;
    for (int first = 1; first <= 800; first += 2 * half) {
      StorageFixture.append(
          storage, Entries.batch(first, 1, half, KIB), Entries.batch(first + half, 1, half, KIB));
    }
    if (restarted) {
      storage.close();
      storage =
          provider.resume(
              StorageFixture.CLUSTER,
              StorageFixture.GROUP,
              StorageFixture.NODE,
              new SplittableRandom(2));
    }

    for (int index = 1; index <= 800; index += 47) {
      reads = 0;
      bytesRead = 0;
      assertThat(Entries.texts(storage.read(index, 1))).containsExactly(index + "@1:1024");
      assertThat(reads).isOne();
      assertThat(bytesRead).isLessThan(3L * SparseLogIndex.ANCHOR_BYTES);
    }
  }

  @Test
  void entriesAppendedWithIdlePeriodsBetweenThemAreFetchedInOneDiskRead() throws StorageException {
    for (int i = 0; i < 20; i++) {
      append(1);
      StorageFixture.idle(storage);
    }
    reads = 0;

    assertThat(storage.read(1, 100 * KIB).count()).isEqualTo(20);
    assertThat(reads).isOne();
  }

  @Test
  void manySmallAppendsNeedOnlyAFewBackgroundPreallocationTasks() {
    int tasks = 0;
    for (int i = 0; i < 600; i++) {
      assertThat(append(4))
          .as("bytes written: the block, plus at most a footer and a header")
          .isLessThanOrEqualTo(5 * KIB);
      tasks += background.size();
      runBackground();
      assertThat(preparedFiles())
          .as("the next segment is prepared once the current one is half full")
          .hasSize(i % 255 < 127 ? 0 : 1);
    }

    assertThat(tasks).isBetween(8, 16);
    assertThat(files.content(StorageFixture.segment(2))).hasSize(1024 * KIB);
  }

  @Test
  void atMostOnePreallocationTaskIsQueued() {
    for (int i = 0; i < 100; i++) {
      append(4);
    }

    assertThat(background).hasSize(1);
  }

  @Test
  void preallocationStopsForLargeCommitsAndResumesForSmallOnes() {
    for (int i = 0; i < 10; i++) {
      append(100);
      runBackground();
    }
    long before = files.written();
    for (int i = 0; i < 21; i++) {
      append(100);
      runBackground();
    }
    assertThat(files.written() - before).isLessThan(2_300 * KIB);

    for (int i = 0; i < 50; i++) {
      append(1);
    }

    assertThat(background).hasSize(1);
  }

  @Test
  void compactedSegmentFilesAreKeptForReuseAndDeletedOnClose() {
    for (int i = 0; i < 8; i++) {
      append(1_000);
    }
    assertThat(storage.logBytes()).isEqualTo(8 * (1_000 * KIB + 512));

    storage.compact(6);
    runBackground();
    assertThat(storage.compactedIndex()).isEqualTo(6);
    assertThat(storage.logBytes()).isEqualTo(2 * (1_000 * KIB + 512));
    assertThat(preparedFiles()).hasSize(4);
    append(1_000);
    assertThat(preparedFiles()).hasSize(3);

    storage.close();
    runBackground();
    assertThat(preparedFiles()).isEmpty();
  }

  @Test
  void commitLargerThanBufferUsesAlignedWrites() throws StorageException {
    List<Long> ends = new ArrayList<>();
    Disk paged =
        new InterceptingDisk(new CrashDisk().withWriteUnit(4 * KIB))
            .before(Operation.WRITE, call -> ends.add(call.end()));
    RaftStorage log = StorageFixture.bootstrap(paged);
    StorageFixture.saveBallot(log, 1);
    ends.clear();

    StorageFixture.append(
        log,
        IntStream.rangeClosed(1, 3_000)
            .mapToObj(_ -> Entries.batch(1, 1, 1, 10))
            .toArray(EntryBatch[]::new));

    assertThat(ends).isNotEmpty().allMatch(end -> end % (4 * KIB) == 0);
  }
}
