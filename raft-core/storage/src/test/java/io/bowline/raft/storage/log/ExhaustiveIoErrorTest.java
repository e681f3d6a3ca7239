package io.bowline.raft.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.bowline.raft.disk.CountingDisk;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Fails each disk call in turn, and checks that the error is reported, no acknowledged data is
/// lost and no file stays open (durability.md rule D-e).
class ExhaustiveIoErrorTest {
  /// Fails one call, after `callsLeft` successful ones.
  private static final class FailsOnce extends InterceptingDisk {
    private int callsLeft = -1;
    boolean hasFailed;

    FailsOnce(Disk disk) {
      super(disk);
      before(
          EnumSet.complementOf(EnumSet.of(Operation.LIST, Operation.READ)),
          _ -> {
            if (callsLeft-- == 0) {
              hasFailed = true;
              throw new IOException("Input/output error");
            }
          });
    }
  }

  private CrashDisk files = new CrashDisk();
  private CountingDisk counted = new CountingDisk(files);
  private FailsOnce disk = new FailsOnce(counted);

  /// A scenario to run with the given disk call failing.
  private interface Trial {
    void run(int failing) throws IOException;
  }

  private void forEachCall(int atLeast, Trial trial) throws IOException {
    int failing = 0;
    do {
      files = new CrashDisk();
      counted = new CountingDisk(files);
      disk = new FailsOnce(counted);
      trial.run(failing++);
      assertThat(counted.open()).as("open files after call %d", failing).isZero();
    } while (disk.hasFailed);
    assertThat(failing).isGreaterThan(atLeast);
  }

  @Test
  void ioErrorDuringAppendsLosesNoAcknowledgedEntry() throws IOException {
    forEachCall(
        25,
        failing -> {
          RaftStorage storage = StorageFixture.bootstrap(disk, StorageFixture.SMALL);
          disk.callsLeft = failing;
          int acknowledged = 0;
          boolean works = StorageFixture.trySaveBallot(storage, new Ballot(1, null)) == null;
          while (works && acknowledged < 7) {
            works =
                StorageFixture.tryAppend(storage, Entries.batch(acknowledged + 1, 1, 1, 20_000))
                    == null;
            acknowledged += works ? 1 : 0;
          }
          disk.callsLeft = -1;

          assertThat(StorageFixture.trySaveBallot(storage, new Ballot(2, null)) != null)
              .as("storage failed after an error in call %d", failing)
              .isEqualTo(disk.hasFailed);
          storage.close();
          assertThat(StorageFixture.recovered(StorageFixture.resume(files.afterPowerCut(false))))
              .hasSizeGreaterThanOrEqualTo(acknowledged);
        });
  }

  @Test
  void ioErrorDuringStartIsReportedAndRecoverable() throws IOException {
    forEachCall(
        15,
        failing -> {
          try (RaftStorage before = StorageFixture.bootstrap(disk)) {
            StorageFixture.saveBallot(before, 1);
            StorageFixture.append(before, Entries.batch(1, 1, 3, 10));
          }
          disk.callsLeft = failing;

          Throwable thrown =
              catchThrowable(() -> {
                RaftStorage opened =
                    StorageFixture.on(disk)
                        .resume(
                            StorageFixture.CLUSTER,
                            StorageFixture.GROUP,
                            StorageFixture.NODE,
                            new SplittableRandom(2));
                disk.callsLeft = -1;
                opened.close();
              });

          assertThat(thrown instanceof StorageException)
              .as("start failed after an error in call %d", failing)
              .isEqualTo(disk.hasFailed);
          assertThat(StorageFixture.recovered(StorageFixture.resume(files))).hasSize(3);
        });
  }

  @Test
  void ioErrorDuringBootstrapIsReportedAndRecoverable() throws IOException {
    forEachCall(
        15,
        failing -> {
          disk.callsLeft = failing;

          Throwable thrown =
              catchThrowable(() -> {
                RaftStorage made =
                    StorageFixture.on(disk)
                        .bootstrap(
                            StorageFixture.CLUSTER,
                            StorageFixture.GROUP,
                            StorageFixture.NODE,
                            StorageFixture.INITIAL,
                            new SplittableRandom(2));
                disk.callsLeft = -1;
                made.close();
              });

          assertThat(thrown instanceof StorageException)
              .as("bootstrap failed after an error in call %d", failing)
              .isEqualTo(disk.hasFailed);
          assertThat(
                  StorageFixture.recovered(
                      StorageFixture.on(files).exists()
                          ? StorageFixture.resume(files)
                          : StorageFixture.bootstrap(files)))
              .isEmpty();
        });
  }

  @Test
  void ioErrorDuringSnapshotLeavesNoTemporaryFile() throws IOException {
    forEachCall(
        6,
        failing -> {
          SnapshotFiles snapshots = Snapshots.on(disk);
          disk.callsLeft = failing;

          Throwable thrown = catchThrowable(() -> Snapshots.publish(snapshots, 5, 10, 10));
          disk.callsLeft = -1;

          assertThat(thrown instanceof StorageException)
              .as("snapshot failed after an error in call %d", failing)
              .isEqualTo(disk.hasFailed);
          assertThat(files.list(Snapshots.DIRECTORY)).noneMatch(name -> name.endsWith(".tmp"));
          Snapshots.publish(snapshots, 6, 10, 10);
        });
  }

  @Test
  void ioErrorDuringSnapshotInstallIsRecoverable() throws IOException {
    forEachCall(
        6,
        failing -> {
          try (RaftStorage storage = StorageFixture.bootstrap(disk)) {
            StorageFixture.saveBallot(storage, 3);
            StorageFixture.append(storage, Entries.batch(1, 1, 3, 10));
            Snapshots.publish(Objects.requireNonNull(storage.snapshots()), 9, 0, 1);
            List<Boolean> failed = new ArrayList<>();
            disk.callsLeft = failing;

            storage.resetAfter(Snapshots.meta(9), failure -> failed.add(failure != null));
            disk.callsLeft = -1;

            assertThat(failed).containsExactly(disk.hasFailed);
          }
          assertThat(StorageFixture.resume(files).log().last()).isEqualTo(new EntryId(9, 3));
        });
  }
}
