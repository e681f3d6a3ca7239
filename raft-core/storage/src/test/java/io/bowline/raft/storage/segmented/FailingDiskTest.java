package io.bowline.raft.storage.segmented;

import static io.bowline.raft.storage.directory.StorageFixture.PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.SELF;
import static io.bowline.raft.storage.directory.StorageFixture.SMALL_PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.bootstrap;
import static io.bowline.raft.storage.directory.StorageFixture.contents;
import static io.bowline.raft.storage.directory.StorageFixture.recovered;
import static io.bowline.raft.storage.directory.StorageFixture.resume;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static io.bowline.raft.storage.directory.StorageFixture.tryAppend;
import static io.bowline.raft.storage.directory.StorageFixture.trySaveBallot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CountingDisk;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.DiskReserve;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests failed writes, failed fsyncs and a full disk (durability.md rule D-e).
class FailingDiskTest {
  @Test
  void failedFsyncFailsAllLaterWrites() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 1, 30));
    disk.failFsync(1);

    assertThat(tryAppend(storage, Entries.batch(2, 1, 1, 30))).hasMessage("Input/output error");
    assertThat(tryAppend(storage, Entries.batch(2, 1, 1, 30)))
        .hasMessageContaining("an earlier write failed (Input/output error)");
    assertThat(trySaveBallot(storage, new Ballot(2, SELF))).isInstanceOf(StorageException.class);
    storage.close();
  }

  @Test
  void failedTermAndVoteWriteFailsLaterWrites() throws Exception {
    for (int force = 1; force <= 2; force++) {
      CrashDisk disk = new CrashDisk();
      RaftStorage storage = bootstrap(disk, PACKED);
      disk.failFsync(force);

      assertThat(trySaveBallot(storage, new Ballot(1, SELF))).hasMessage("Input/output error");
      assertThat(trySaveBallot(storage, new Ballot(1, SELF))).isInstanceOf(StorageException.class);
    }
  }

  /// Returns a disk that is full after the given number of file creations.
  private static Disk fullAfter(Disk disk, int creates) {
    AtomicInteger created = new AtomicInteger();
    return new InterceptingDisk(disk)
        .before(
            Operation.CREATE,
            _ -> {
              if (created.incrementAndGet() > creates) {
                throw new IOException("No space left on device");
              }
            });
  }

  @Test
  void bootstrapSucceedsAfterRepeatedFailuresOnFullDisk() throws Exception {
    for (int first = 0; first < 5; first++) {
      for (int second = 0; second < 5; second++) {
        CrashDisk disk = new CrashDisk();
        Disk full = fullAfter(disk, first);
        assertThatThrownBy(() -> bootstrap(full, PACKED)).isInstanceOf(StorageException.class);
        Disk fullAgain = fullAfter(disk, second);
        assertThatThrownBy(() -> bootstrap(fullAgain, PACKED)).isInstanceOf(StorageException.class);

        bootstrap(disk, PACKED).close();
      }
    }
  }

  @Test
  void closeReleasesFilesWhenFinalWriteFails() throws Exception {
    CrashDisk disk = new CrashDisk();
    CountingDisk counting = new CountingDisk(disk);
    RaftStorage storage = bootstrap(counting, PACKED);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 1, 30));
    disk.failFsync(1);

    storage.close();

    assertThat(counting.open()).isZero();
  }

  @Test
  void recoveryRewritesDataThatAFailedFsyncLeftOnlyInThePageCache() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 1, 30));
    disk.failFsync(1);
    tryAppend(storage, Entries.batch(2, 1, 1, 600));

    // After the failed fsync, the second write is only in the page cache and is marked clean. A
    // later fsync would skip it, so recovery must write it again.
    CrashDisk restarted = disk.afterProcessCrash();
    RaftStorage again = resume(restarted);
    assertThat(recovered(again)).containsExactly("1@1:30", "2@1:600");
    append(again, Entries.batch(3, 1, 1, 30));

    assertThat(recovered(resume(restarted.afterPowerCut(false))))
        .containsExactly("1@1:30", "2@1:600", "3@1:30");
    assertThat(recovered(resume(disk.afterPowerCut(false)))).containsExactly("1@1:30");
  }

  @Test
  void failedFsyncDuringRecoveryLosesNothing() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 1, 30));
    append(storage, Entries.batch(2, 1, 1, 30));
    int refused = 0;
    for (int force = 1; force < 8; force++) {
      CrashDisk killed = disk.afterProcessCrash();
      killed.failFsync(force);
      try {
        resume(killed);
      } catch (StorageException e) {
        assertThat(e).hasMessageContaining("Input/output error");
        refused++;
      }
      for (CrashDisk next : List.of(killed.afterProcessCrash(), killed.afterPowerCut(false))) {
        assertThat(recovered(resume(next))).containsExactly("1@1:30", "2@1:30");
        assertThat(recovered(resume(next.afterPowerCut(false)))).hasSize(2);
      }
    }
    assertThat(refused).isGreaterThan(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4096})
  void fullDiskDuringPreallocationIsNotFatal(int writeUnit) throws Exception {
    CrashDisk disk = new CrashDisk().withWriteUnit(writeUnit);
    RaftStorage storage = bootstrap(disk, PACKED);
    List<@Nullable IOException> spaceEvents = new ArrayList<>();
    storage.onDiskSpace(spaceEvents::add);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 10, 3000));
    disk.limitTo(disk.used());

    append(storage, Entries.batch(11, 1, 10, 3000)); // fits into the preallocated space
    assertThat(spaceEvents).hasSize(1);
    assertThat(spaceEvents.getFirst()).hasMessageContaining("No space left");

    List<@Nullable IOException> done = new ArrayList<>();
    storage.append(List.of(Entries.batch(21, 1, 100, 3000)), 0, done::add);
    assertThat(done).as("the append waits for disk space").isEmpty();
    storage.retryAllocation();
    assertThat(done).isEmpty();

    disk.limitTo(Long.MAX_VALUE);
    storage.retryAllocation();
    assertThat(done).containsExactly((IOException) null);
    assertThat(spaceEvents).hasSize(2).last().isNull();
    assertThat(contents(storage)).hasSize(120);
    assertThat(recovered(resume(disk.afterPowerCut(false)))).hasSize(120);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4096})
  void fullDiskWhileCreatingNextSegmentIsNotFatal(int writeUnit) throws Exception {
    CrashDisk disk = new CrashDisk().withWriteUnit(writeUnit);
    RaftStorage storage = bootstrap(disk, SMALL_PACKED);
    List<@Nullable IOException> spaceEvents = new ArrayList<>();
    storage.onDiskSpace(spaceEvents::add);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 10, 3000));
    disk.limitTo(disk.used());
    // half fills the log file, which triggers creation of the next
    append(storage, Entries.batch(11, 1, 5, 3000));
    assertThat(spaceEvents).hasSize(1);

    storage.retryAllocation();
    assertThat(spaceEvents).hasSize(1);
    disk.limitTo(Long.MAX_VALUE);
    storage.retryAllocation();
    assertThat(spaceEvents).hasSize(2).last().isNull();

    append(storage, Entries.batch(16, 1, 10, 3000));
    assertThat(disk.files()).contains(StorageFixture.segment(2));
    assertThat(recovered(resume(disk.afterPowerCut(false), SMALL_PACKED))).hasSize(25);
  }

  /// An fsync that fails while the storage retries after a full disk must be reported as fatal.
  /// Otherwise the node would keep waiting for disk space instead of stopping.
  @Test
  void failedFsyncWhileRetryingAllocationIsFatal() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, SMALL_PACKED);
    List<@Nullable IOException> spaceEvents = new ArrayList<>();
    storage.onDiskSpace(spaceEvents::add);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 10, 3000));
    disk.limitTo(disk.used());
    // half fills the log file, which triggers creation of the next
    append(storage, Entries.batch(11, 1, 5, 3000));
    assertThat(spaceEvents).hasSize(1);

    disk.limitTo(Long.MAX_VALUE);
    disk.failFsync(1);
    storage.retryAllocation();

    assertThat(spaceEvents).hasSize(2).last().isNull();
    assertThat(trySaveBallot(storage, new Ballot(2, SELF))).isInstanceOf(StorageException.class);
    assertThat(tryAppend(storage, Entries.batch(16, 1, 1, 30)))
        .isInstanceOf(StorageException.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4096})
  void closeFailsAppendThatWaitsForSpace(int writeUnit) throws Exception {
    CrashDisk disk = new CrashDisk().withWriteUnit(writeUnit);
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 1);
    disk.limitTo(disk.used());
    List<@Nullable IOException> done = new ArrayList<>();
    storage.append(List.of(Entries.batch(1, 1, 100, 3000)), 0, done::add);
    assertThat(done).isEmpty();

    storage.close();

    assertThat(done).hasSize(1);
    assertThat(done.getFirst()).isInstanceOf(StorageException.class);
    disk.limitTo(Long.MAX_VALUE);
    assertThat(recovered(resume(disk.afterPowerCut(false)))).isEmpty();
  }

  /// On a copy-on-write file system, even a write to a preallocated segment needs free space.
  @Test
  void idleLogPostponesItsCommitIndexWhileSpaceIsShort() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage =
        bootstrap(
            new ForwardingDisk(disk) {
              @Override
              public boolean isCopyOnWrite(Path directory) {
                return true;
              }
            });
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 3, 30));
    StorageFixture.idle(storage);
    List<@Nullable IOException> done = new ArrayList<>();

    disk.limitTo(disk.used() + (1 << 20));
    storage.idle(3, done::add);
    assertThat(storedCommitIndexAfterPowerCut(disk)).isZero();

    disk.limitTo(Long.MAX_VALUE);
    storage.idle(3, done::add);
    assertThat(storedCommitIndexAfterPowerCut(disk)).isEqualTo(3);
    assertThat(done).containsExactly(null, null);
  }

  private static long storedCommitIndexAfterPowerCut(CrashDisk disk) throws StorageException {
    return resume(disk.afterPowerCut(true)).storedCommitIndex();
  }

  @Test
  void startWithoutAReserveReportsFullDisk() throws Exception {
    CrashDisk disk = new CrashDisk();
    bootstrap(disk, PACKED).close();
    disk.lose(StorageFixture.DIRECTORY.resolve(DiskReserve.NAME));
    disk.limitTo(disk.used() + 100);

    try {
      resume(disk);
      throw new AssertionError("expected the start to fail on a full disk");
    } catch (StorageException e) {
      assertThat(e).hasMessageContaining("No space left on device");
    }

    disk.limitTo(Long.MAX_VALUE);
    assertThat(recovered(resume(disk))).isEmpty();
  }

  @Test
  void largeCommitsSkipPreallocationWhenFreeSpaceIsKnown() throws Exception {
    CrashDisk disk = new CrashDisk().withWriteUnit(4096);
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 100, 4000));
    for (int i = 1; i <= 5; i++) {
      long before = disk.written();
      append(storage, Entries.batch(100 * i + 1, 1, 100, 4000));
      assertThat(disk.written() - before).isBetween(400_000L, 420_000L);
    }

    append(storage, Entries.batch(601, 1, 1, 10)); // a small commit after the large ones
    // less than the margin that large writes must leave free
    disk.limitTo(disk.used() + 1_000_000);
    List<@Nullable IOException> done = new ArrayList<>();
    storage.append(List.of(Entries.batch(602, 1, 100, 4000)), 0, done::add);
    assertThat(done).isEmpty();
    disk.limitTo(Long.MAX_VALUE);
    storage.retryAllocation();
    assertThat(done).containsExactly((IOException) null);
    assertThat(recovered(resume(disk.afterPowerCut(false)))).hasSize(701);
  }

  @Test
  void idleGroupUsesLittleDiskSpace() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 3, 30));
    storage.close();

    assertThat(disk.used()).isLessThan(256 << 10);
  }
}
