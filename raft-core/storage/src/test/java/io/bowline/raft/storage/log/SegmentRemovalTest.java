package io.bowline.raft.storage.log;

import static io.bowline.raft.storage.directory.StorageFixture.SMALL;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.segment;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests the removal of a compacted segment that is being read, or that cannot be removed.
class SegmentRemovalTest {
  private static final int SNAPSHOT_INDEX = 100;

  private final CrashDisk files = new CrashDisk();
  private final InterceptingDisk disk =
      new InterceptingDisk(files) {
        @Override
        public void delete(Path file) throws IOException {
          requireRemovable(file);
          super.delete(file);
        }
      }.before(Operation.RENAME, call -> requireRemovable(call.path()));

  private Set<Path> unremovable = Set.of();
  private RaftStorage storage;

  private void requireRemovable(Path file) throws IOException {
    if (unremovable.contains(file)) {
      throw new AccessDeniedException(file.toString());
    }
  }

  /// Fills four segments. The snapshot covers the first two.
  @BeforeEach
  void fillLog() throws IOException {
    storage = StorageFixture.bootstrap(disk, SMALL);
    StorageFixture.saveBallot(storage, 3);
    for (int first = 1; first <= 150; first += 10) {
      append(storage, Entries.batch(first, 3, 10, 1_400));
    }
    Snapshots.publish(Objects.requireNonNull(storage.snapshots()), SNAPSHOT_INDEX, 20, 30);
  }

  private void onceBefore(Operation operation, Runnable action) {
    AtomicBoolean ran = new AtomicBoolean();
    disk.before(
        operation,
        _ -> {
          if (!ran.getAndSet(true)) {
            action.run();
          }
        });
  }

  @Test
  void readIsEmptyIfCompactionRemovesItsFileBeforeTheOpen() throws IOException {
    onceBefore(Operation.OPEN, () -> storage.compact(SNAPSHOT_INDEX));

    assertThat(Entries.texts(storage.read(1, 10_000))).isEmpty();

    assertThat(files.files()).doesNotContain(segment(1));
  }

  @Test
  void readIsEmptyIfItsFileIsReusedAfterTheOpen() throws IOException {
    onceBefore(
        Operation.READ,
        () -> {
          storage.compact(SNAPSHOT_INDEX);
          for (int first = 151; first <= 300; first += 10) {
            append(storage, Entries.batch(first, 3, 10, 1_400));
          }
        });

    assertThat(Entries.texts(storage.read(1, 10_000))).isEmpty();

    assertThat(storage.read(300, 1).firstIndex()).isEqualTo(300);
  }

  @Test
  void failedRemovalIsReportedLeavesNoGapAndIsRetriedByTheNextCompaction() throws IOException {
    List<String> results = new ArrayList<>();
    storage.onCleanup(error -> results.add(error == null ? "done" : error));
    unremovable = Set.of(segment(1));
    long bytes = storage.logBytes();

    storage.compact(SNAPSHOT_INDEX);

    assertThat(results)
        .singleElement()
        .asString()
        .contains("cannot remove a compacted log file", StorageFixture.segmentName(1));
    assertThat(files.files()).contains(segment(1), segment(2));
    assertThat(storage.logBytes()).isEqualTo(bytes);
    append(storage, Entries.batch(151, 3, 1, 10));
    assertThat(StorageFixture.recovered(StorageFixture.resume(files.afterPowerCut(false), SMALL)))
        .hasSize(151);

    unremovable = Set.of();
    storage.compact(SNAPSHOT_INDEX);

    assertThat(results).endsWith("done");
    assertThat(files.files()).doesNotContain(segment(1), segment(2));
    assertThat(storage.logBytes()).isLessThan(bytes);
  }
}
