package io.bowline.raft.storage.shared;

import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.LogCapture;
import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that the cleaner always comes to rest, and does not stay there while it has work.
class SegmentCleanerTest extends SharedLogTestBase {
  private final Deque<Runnable> background = new ArrayDeque<>();
  private SharedLog log;
  private RaftStorage storage;
  private long last;
  private long writes;
  private boolean entryReadsFail;
  private boolean opensFail;
  private boolean isFull;
  private Executor flushes = Runnable::run;
  private boolean failedReadsReturnZeros;

  @BeforeEach
  void openLog() throws IOException {
    Disk disk =
        new ForwardingDisk(new CrashDisk()) {
          @Override
          public DiskFile open(Path file) throws IOException {
            if (opensFail) {
              throw new FileSystemException(file.toString(), null, "Too many open files");
            }
            return super.open(file);
          }

          @Override
          protected DiskFile wrap(DiskFile file) {
            return new ForwardingDiskFile(file) {
              @Override
              public void write(ByteBuffer source, long position) throws IOException {
                if (isFull && position + source.remaining() > size()) {
                  throw new IOException("No space left on device");
                }
                writes++;
                super.write(source, position);
              }

              @Override
              public int read(ByteBuffer target, long position) throws IOException {
                if (entryReadsFail && target.remaining() == Frame.HEADER_BYTES + 1) {
                  if (failedReadsReturnZeros) {
                    return target.remaining();
                  }
                  throw new IOException("Input/output error");
                }
                return super.read(target, position);
              }
            };
          }
        };
    log =
        SharedLog.open(
            DIRECTORY,
            StorageFixture.CLUSTER,
            StorageFixture.NODE,
            StorageFixture.SMALL,
            new SharedLog.Dependencies(
                disk, task -> flushes.execute(task), background::add, random));
    storage = createReplica(log, A);
  }

  private void runCleaner() {
    for (int tasks = 0; !background.isEmpty(); tasks++) {
      assertThat(tasks).as("tasks of the cleaner").isLessThan(2_000);
      background.remove().run();
    }
  }

  private void appendEntry(int bytes) {
    append(storage, ++last, 1, 1, bytes);
  }

  @Test
  void stopsIfCopiesCannotReachTheLimitAndResumesAfterCompaction() throws IOException {
    // With its padding and proof, only one of the large entries fits in a segment.
    for (int i = 0; i < 30; i++) {
      appendEntry(29_000);
      appendEntry(1);
    }
    runCleaner();
    assertThat(log.bytes()).isGreaterThan(2 * (log.liveBytes() + SEGMENT));
    long newest = log.segments.manifest().newestSegment();

    for (int i = 0; i < 10; i++) {
      appendEntry(1);
      runCleaner();
    }
    assertThat(log.segments.manifest().newestSegment()).isLessThanOrEqualTo(newest + 1);
    assertThat(entries(storage)).hasSize(70);

    storage.compact(last - 1);
    runCleaner();
    assertThat(log.bytes()).isLessThanOrEqualTo(2 * log.liveBytes() + 3 * SEGMENT);
  }

  /// The copies may be old writes, which a damaged end of the log must not drop silently.
  @ParameterizedTest
  @CsvSource({"20, 0", "40, 1"})
  void warnsOnceIfPaddingKeepsTheLogASegmentAboveItsLimit(int largeEntries, int warnings) {
    try (LogCapture capture = new LogCapture()) {
      for (int i = 0; i < largeEntries; i++) {
        appendEntry(29_000);
        appendEntry(1);
      }
      runCleaner();
      appendEntry(1);
      runCleaner();

      assertThat(log.bytes()).isGreaterThan(2 * (log.liveBytes() + SEGMENT));
      assertThat(capture.lines("cannot shrink")).hasSize(warnings);
    }
  }

  @Test
  void manifestThatDropsASegmentRecordsItsCopiesAsDurable() {
    for (int i = 0; i < 30; i++) {
      appendEntry(29_000);
    }
    storage.compact(last - 1);

    int drops = 0;
    while (!background.isEmpty()) {
      long first = log.segments.manifest().firstSegment();
      background.remove().run();
      if (log.segments.manifest().firstSegment() > first) {
        drops++;
        assertThat(log.hasUnsavedLogEnd()).isFalse();
      }
    }
    assertThat(drops).isPositive();
  }

  /// Every write restarts the cleaner, so a failed attempt that writes would repeat endlessly.
  @Test
  void writesNothingWithoutAFileDescriptorAndResumesAtTheNextWrite() {
    for (int i = 0; i < 60; i++) {
      appendEntry(1);
    }
    List<String> results = new ArrayList<>();
    storage.onCleanup(error -> results.add(error == null ? "done" : error));
    opensFail = true;
    long before = writes;

    runCleaner();
    assertThat(writes).isEqualTo(before);
    assertThat(log.segments.manifest().firstSegment()).isOne();

    opensFail = false;
    appendEntry(1);
    runCleaner();
    assertThat(log.segments.manifest().firstSegment()).isGreaterThan(1);
    assertThat(results).endsWith("done").first().asString().contains("Too many open files");
  }

  /// Returns the scrubber's check of the oldest segment, at which the cleaner has paused.
  private StoredFile pauseAtAFailedRead() {
    for (int i = 0; i < 60; i++) {
      appendEntry(1);
    }
    entryReadsFail = true;
    runCleaner();
    assertThat(log.segments.manifest().firstSegment()).isOne();
    return log.storedFiles().get(1);
  }

  @Test
  void failedReadNamesItsSegmentToTheScrubber() {
    List<Path> suspects = new ArrayList<>();
    log.onFailedRead(file -> suspects.add(file.path()));

    StoredFile oldest = pauseAtAFailedRead();

    assertThat(suspects).contains(oldest.path());
  }

  @Test
  void resumesWithoutAWriteOnceTheScrubberCanReadTheSegment() throws IOException {
    StoredFile check = pauseAtAFailedRead();
    entryReadsFail = false;

    check.verify(0);
    runCleaner();

    assertThat(log.segments.manifest().firstSegment()).isGreaterThan(1);
  }

  @Test
  void stopsRetryingIfOnlyItsOwnReadsKeepFailing() throws IOException {
    StoredFile check = pauseAtAFailedRead();
    for (int i = 0; i < 3; i++) {
      check.verify(0);
      assertThat(background).isNotEmpty();
      runCleaner();
    }

    check.verify(0);

    assertThat(background).isEmpty();
  }

  /// Small reads come from the page cache, while those of the scrubber bypass it.
  @Test
  void asksForARepairIfOnlyItsOwnReadsAreCorrupt() throws IOException {
    failedReadsReturnZeros = true;
    StoredFile check = pauseAtAFailedRead();

    assertThatThrownBy(() -> check.verify(0)).isInstanceOf(CorruptFileException.class);
    assertThat(check.repair()).containsOnlyKeys(A);
  }

  /// A closed log fails each write at once, and every finished write restarts the cleaner.
  @Test
  void stopsWritingWhenTheLogClosesOnAFullDisk() {
    for (int i = 0; i < 60; i++) {
      appendEntry(1);
    }
    isFull = true;
    flushes = background::add;
    storage.append(List.of(Entries.batch(last + 1, 1, 1, 60_000)), 0, _ -> {});
    background.removeLast().run();
    assertThat(log.commitWriter.spaceShortage()).isNotNull();

    log.close();

    assertThat(background).isNotEmpty();
    runCleaner();
  }
}
