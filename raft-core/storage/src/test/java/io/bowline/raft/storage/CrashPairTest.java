package io.bowline.raft.storage;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.INITIAL;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static io.bowline.raft.storage.directory.StorageFixture.SMALL;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.CrashPairSweep;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.storage.common.LostReplica;
import io.bowline.raft.storage.common.RebuildJournal;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.shared.DestroyJournal;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests that a power cut during a restart loses nothing that a killed process left unsynced.
@Tag("slow")
class CrashPairTest {
  enum Layout {
    GROUP_DIRECTORY,
    HOST_DIRECTORY
  }

  private final SplittableRandom random = new SplittableRandom(1);
  private long acknowledged;
  private boolean cleanupWasPending;

  private StorageProvider provider(Layout layout, CrashDisk disk) throws IOException {
    return layout == Layout.GROUP_DIRECTORY
        ? StorageFixture.on(disk, SMALL)
        : openHost(disk).storageProvider(GROUP);
  }

  private SharedLog openHost(CrashDisk disk) throws IOException {
    var dependencies = new SharedLog.Dependencies(disk, Runnable::run, Runnable::run, random);
    return SharedLog.open(DIRECTORY, CLUSTER, NODE, SMALL, dependencies);
  }

  private RaftStorage start(Layout layout, CrashDisk disk) throws IOException {
    StorageProvider provider = provider(layout, disk);
    return provider.exists()
        ? provider.resume(CLUSTER, GROUP, NODE, random)
        : provider.bootstrap(CLUSTER, GROUP, NODE, INITIAL, random);
  }

  /// Returns a disk with one entry of term 3, which the snapshots of this test also have.
  private CrashDisk filled(Layout layout) throws IOException {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = StorageFixture.completeBootstrap(start(layout, disk));
    saveBallot(storage, 3);
    append(storage, Entries.batch(1, 3, 1, 100));
    return disk.afterPowerCut(true);
  }

  /// Checks that the log ends at or after the acknowledged index, and that no entry is missing.
  private void sweep(Layout layout, CrashPairSweep.Step killed) throws IOException {
    int checked =
        CrashPairSweep.run(
            filled(layout),
            disk -> {
              acknowledged = 1;
              killed.run(disk);
            },
            disk -> start(layout, disk),
            disk -> {
              RaftStorage storage = start(layout, disk);
              long base = storage.log().before().index();
              long last = storage.log().last().index();
              assertThat(storage.ballot().term()).isEqualTo(3);
              assertThat(last).isGreaterThanOrEqualTo(acknowledged);
              assertThat(base)
                  .isLessThanOrEqualTo(Objects.requireNonNull(storage.snapshots()).namedIndex());
              assertThat(storage.read(base + 1, 1 << 20).count()).isEqualTo(last - base);
            });
    assertThat(checked).isGreaterThan(100);
  }

  @ParameterizedTest
  @EnumSource
  void firstStart(Layout layout) throws IOException {
    CrashPairSweep.Step start = disk -> start(layout, disk);
    CrashPairSweep.run(
        new CrashDisk(),
        start,
        start,
        disk -> {
          assertThat(start(layout, disk).identity().group()).isEqualTo(GROUP);
          assertThat(disk.list(DIRECTORY)).doesNotContain("identity.bootstrap");
        });
  }

  @ParameterizedTest
  @EnumSource
  void restartAndSegmentSwitch(Layout layout) throws IOException {
    sweep(
        layout,
        disk -> {
          RaftStorage storage = start(layout, disk);
          for (int i = 0; i < 2; i++) {
            append(storage, Entries.batch(acknowledged + 1, 3, 1, 33_000));
            acknowledged++;
          }
        });
  }

  @ParameterizedTest
  @EnumSource
  void snapshotInstallation(Layout layout) throws IOException {
    sweep(
        layout,
        disk -> {
          RaftStorage storage = start(layout, disk);
          Snapshots.publish(Objects.requireNonNull(storage.snapshots()), 9, 0, 10);
          acknowledged = 9;
          storage.resetAfter(Snapshots.meta(9), _ -> {});
        });
  }

  @Test
  void groupDestruction() throws IOException {
    CrashPairSweep.run(
        filled(Layout.HOST_DIRECTORY),
        disk -> openHost(disk).destroy(GROUP),
        this::openHost,
        disk -> {
          int groups = openHost(disk).groups().size();
          assertThat(disk.list(DIRECTORY.resolve("replicas")))
              .filteredOn(name -> name.endsWith(".replica"))
              .hasSize(groups);
        });
  }

  /// A marker that came back would delete the application's data of a recreated group.
  @Test
  void destroyJournalKeepsTheStateThatARestartHasSeen() throws IOException {
    CrashPairSweep.run(
        new CrashDisk(),
        disk -> {
          DestroyJournal journal = new DestroyJournal(disk, DIRECTORY);
          journal.begin(GROUP, new Incarnation(1, 1));
          journal.remove(GROUP);
        },
        disk -> {
          acknowledged = 0;
          cleanupWasPending = new DestroyJournal(disk, DIRECTORY).contains(GROUP);
          acknowledged = 1;
        },
        disk -> {
          if (acknowledged > 0) {
            assertThat(new DestroyJournal(disk, DIRECTORY).contains(GROUP))
                .isEqualTo(cleanupWasPending);
          }
        });
  }

  @Test
  void rebuildJournalNeverDeletesFilesThatItWasToldToKeep() throws IOException {
    List<Path> files = List.of(Path.of("identity"), Path.of("log", "1.log"));
    CrashDisk initial = new CrashDisk();
    initial.createDirectories(DIRECTORY.resolve("log"));
    files.forEach(file -> initial.overwrite(DIRECTORY.resolve(file), new byte[1]));
    RebuildJournal journal = new RebuildJournal(initial, DIRECTORY);
    Path kept = journal.keepNextOldFiles();
    journal.begin(List.of());
    journal.moveFiles();
    journal.markReplaced();
    CrashPairSweep.Step finish = disk -> new RebuildJournal(disk, DIRECTORY).deleteReplacedFiles();
    CrashPairSweep.run(
        initial,
        finish,
        finish,
        disk -> {
          finish.run(disk);
          assertThat(disk.exists(DIRECTORY.resolve("set-aside/1"))).isFalse();
          for (Path file : files) {
            assertThat(disk.exists(kept.resolve(file))).isTrue();
          }
        });
  }

  @Test
  void rebuildJournalSetsEveryFileAside() throws IOException {
    Path snapshot = Path.of("snapshots", new Incarnation(1, 1).toString(), "1.snapshot");
    List<Path> files = List.of(Path.of("identity"), Path.of("log", "1.log"), snapshot);
    CrashDisk initial = new CrashDisk();
    for (Path file : files) {
      initial.createDirectories(DIRECTORY.resolve(file).getParent());
      initial.overwrite(DIRECTORY.resolve(file), new byte[1]);
    }
    CrashPairSweep.Step setAside =
        disk -> {
          RebuildJournal journal = new RebuildJournal(disk, DIRECTORY);
          if (journal.phase() == RebuildJournal.Phase.DONE) {
            journal.begin(List.of(new LostReplica(GROUP, new Incarnation(1, 1))));
          }
          journal.moveFiles();
        };
    CrashPairSweep.run(
        initial,
        disk -> {
          Path temp = DIRECTORY.resolve("log/1.tmp");
          WholeFile.write(disk, temp, new byte[1]);
          WholeFile.publish(disk, temp, DIRECTORY.resolve("log/1.log"));
          setAside.run(disk);
        },
        setAside,
        disk -> {
          setAside.run(disk);
          for (Path file : files) {
            assertThat(disk.exists(DIRECTORY.resolve(file))).isFalse();
            assertThat(disk.exists(DIRECTORY.resolve("set-aside/1").resolve(file))).isTrue();
          }
        });
  }
}
