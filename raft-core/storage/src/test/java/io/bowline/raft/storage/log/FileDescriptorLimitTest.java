package io.bowline.raft.storage.log;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.INITIAL;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static io.bowline.raft.storage.directory.StorageFixture.SMALL;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.completeBootstrap;
import static io.bowline.raft.storage.directory.StorageFixture.contents;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CountingDisk;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Tests that file descriptor use is bounded, regardless of log length and restarts. Each start can
/// add a segment, so one descriptor per segment would eventually prevent startup.
class FileDescriptorLimitTest {
  /// The most files that writing keeps open: the term and vote file and its mirror, the current and
  /// next log segments, and one file being replaced.
  private static final int MAX_WRITER_FILES = 5;

  private static final int SEGMENT_FILLING_BYTES = 45_000;

  @TempDir Path temp;

  private static RaftStorage resume(Disk disk, int start) throws StorageException {
    return StorageFixture.on(disk, SMALL).resume(CLUSTER, GROUP, NODE, new SplittableRandom(start));
  }

  @Test
  void aLongLogKeepsFewFilesOpen() throws Exception {
    CountingDisk disk = new CountingDisk(new CrashDisk());
    RaftStorage storage = StorageFixture.bootstrap(disk, SMALL);
    saveBallot(storage, 1);
    for (int i = 1; i <= 300; i++) {
      append(storage, Entries.batch(i, 1, 1, SEGMENT_FILLING_BYTES));
    }
    assertThat(disk.peakOpen()).isLessThanOrEqualTo(MAX_WRITER_FILES);
    assertThat(contents(storage)).hasSize(300);
    assertThat(disk.peakOpen())
        .isLessThanOrEqualTo(MAX_WRITER_FILES + SegmentFileCache.MAX_OPEN_FILES);
    storage.close();
    assertThat(disk.open()).isZero();

    RaftStorage again = resume(disk, 2);
    assertThat(again.report().segments()).isGreaterThanOrEqualTo(300);
    assertThat(disk.peakOpen())
        .isLessThanOrEqualTo(MAX_WRITER_FILES + SegmentFileCache.MAX_OPEN_FILES);
    assertThat(contents(again)).hasSize(300);
    assertThat(disk.peakOpen())
        .isLessThanOrEqualTo(MAX_WRITER_FILES + SegmentFileCache.MAX_OPEN_FILES);
    again.close();
    assertThat(disk.open()).isZero();
  }

  @Test
  void restartsDoNotIncreaseOpenFiles() throws Exception {
    CountingDisk disk = new CountingDisk(new CrashDisk());
    disk.limitTo(MAX_WRITER_FILES + SegmentFileCache.MAX_OPEN_FILES);
    RaftStorage storage = StorageFixture.bootstrap(disk, SMALL);
    for (int start = 1; start <= 150; start++) {
      saveBallot(storage, start);
      append(storage, Entries.batch(start, start, 1, 10)); // like a new leader's no-op entry
      storage.close();
      storage = resume(disk, start);
    }
    assertThat(contents(storage)).hasSize(150);
    storage.close();
    assertThat(disk.open()).isZero();
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux: reads /proc")
  void theRealDiskKeepsFewFilesOpenToo() throws Exception {
    Path self = Path.of("/proc/self/fd");
    Path directory = temp.toRealPath().resolve("n1");
    SegmentedStorage provider =
        new SegmentedStorage(new FileDisk(), directory, SMALL, Runnable::run);
    RaftStorage storage =
        completeBootstrap(
            provider.bootstrap(CLUSTER, GROUP, NODE, INITIAL, new SplittableRandom(1)));
    saveBallot(storage, 1);
    for (int i = 1; i <= 40; i++) {
      append(storage, Entries.batch(i, 1, 1, SEGMENT_FILLING_BYTES));
    }
    assertThat(contents(storage)).hasSize(40);
    // Each file uses two descriptors: one for direct I/O and one for the page cache.
    int twice = 2 * (MAX_WRITER_FILES + SegmentFileCache.MAX_OPEN_FILES);
    assertThat(openIn(self, directory)).isLessThanOrEqualTo(twice);
    storage.close();
    assertThat(openIn(self, directory)).isZero();
  }

  private static long openIn(Path self, Path directory) throws IOException {
    try (Stream<Path> all = Files.list(self)) {
      return all.filter(fd -> linkTarget(fd).startsWith(directory.toString())).count();
    }
  }

  private static String linkTarget(Path fd) {
    try {
      return Files.readSymbolicLink(fd).toString();
    } catch (IOException _) {
      return ""; // The descriptor was closed after it was listed.
    }
  }

  @Test
  void readWithoutDescriptorsFailsRetryably() throws Exception {
    CountingDisk disk = new CountingDisk(new CrashDisk());
    RaftStorage storage = StorageFixture.bootstrap(disk, SMALL);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 1, 10));
    disk.limitTo(disk.open());

    assertThatThrownBy(() -> storage.read(1, 100))
        .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.retryable()).isTrue())
        .hasMessageContaining("out of file descriptors");

    disk.limitTo(Integer.MAX_VALUE);
    assertThat(contents(storage)).hasSize(1);
    append(storage, Entries.batch(2, 1, 1, 10));
  }

  @Test
  void segmentRollWaitsForDescriptors() throws Exception {
    CountingDisk disk = new CountingDisk(new CrashDisk());
    RaftStorage storage = StorageFixture.bootstrap(disk, SMALL);
    List<@Nullable IOException> spaceEvents = new ArrayList<>();
    storage.onDiskSpace(spaceEvents::add);
    saveBallot(storage, 1);
    disk.limitTo(disk.open());
    append(storage, Entries.batch(1, 1, 1, SEGMENT_FILLING_BYTES));
    assertThat(spaceEvents).hasSize(1);
    assertThat(spaceEvents.getFirst()).hasMessageContaining("out of file descriptors");

    List<@Nullable IOException> done = new ArrayList<>();
    storage.append(List.of(Entries.batch(2, 1, 1, SEGMENT_FILLING_BYTES)), 0, done::add);
    assertThat(done).isEmpty();
    disk.limitTo(Integer.MAX_VALUE);
    storage.retryAllocation();

    assertThat(done).containsExactly((IOException) null);
    assertThat(spaceEvents).hasSize(2).last().isNull();
    assertThat(contents(storage)).hasSize(2);
  }

  @Test
  void startWithoutDescriptorsFailsRetryably() throws Exception {
    CountingDisk disk = new CountingDisk(new CrashDisk());
    StorageFixture.bootstrap(disk, SMALL).close();
    disk.limitTo(0);
    assertThatThrownBy(() -> resume(disk, 2))
        .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.retryable()).isTrue())
        .hasMessageContaining("out of file descriptors");
    disk.limitTo(Integer.MAX_VALUE);
    resume(disk, 3).close();
  }

  @Test
  void latePreallocationTaskLeaksNoFiles() throws Exception {
    CrashDisk files = new CrashDisk();
    CountingDisk disk = new CountingDisk(files);
    ArrayDeque<Runnable> late = new ArrayDeque<>();
    RaftStorage storage =
        completeBootstrap(
            new SegmentedStorage(disk, StorageFixture.DIRECTORY, SMALL, late::add)
                .bootstrap(CLUSTER, GROUP, NODE, INITIAL, new SplittableRandom(1)));
    saveBallot(storage, 1);
    for (int i = 1; i <= 10; i++) {
      // every append after the first starts a segment
      append(storage, Entries.batch(i, 1, 1, SEGMENT_FILLING_BYTES));
      int open = disk.open();
      while (i % 2 == 0 && !late.isEmpty()) {
        late.remove().run();
      }
      assertThat(disk.open()).isLessThanOrEqualTo(open + 1);
      assertThat(files.files().stream().filter(f -> f.toString().endsWith(".ready")).count())
          .isLessThanOrEqualTo(1);
    }
    append(storage, Entries.batch(11, 1, 1, SEGMENT_FILLING_BYTES));
    storage.close();
    while (!late.isEmpty()) {
      late.remove().run();
    }
    assertThat(disk.open()).isZero();
    assertThat(files.files()).noneMatch(file -> file.toString().endsWith(".ready"));
  }

  @Test
  void concurrentReadersNeverSeeClosedFile() throws Exception {
    CountingDisk disk = new CountingDisk(new CrashDisk());
    RaftStorage storage = StorageFixture.bootstrap(disk, SMALL);
    saveBallot(storage, 1);
    for (int i = 1; i <= 60; i++) {
      append(storage, Entries.batch(i, 1, 1, SEGMENT_FILLING_BYTES));
    }
    List<@Nullable Throwable> failures = Collections.synchronizedList(new ArrayList<>());
    List<Thread> readers = new ArrayList<>();
    for (int r = 0; r < 4; r++) {
      SplittableRandom random = new SplittableRandom(r);
      readers.add(
          new Thread(() -> {
            try {
              for (int i = 0; i < 300; i++) {
                long index = 1L + random.nextInt(60);
                EntryBatch read = storage.read(index, 100);
                assertThat(read.firstIndex()).isEqualTo(index);
              }
            } catch (Throwable e) {
              failures.add(e);
            }
          }));
    }
    readers.forEach(Thread::start);
    for (Thread reader : readers) {
      reader.join();
    }
    assertThat(failures).isEmpty();
    assertThat(disk.peakOpen())
        .isLessThanOrEqualTo(MAX_WRITER_FILES + SegmentFileCache.MAX_OPEN_FILES + 4);
  }
}
