package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static io.bowline.raft.storage.directory.StorageFixture.SMALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.CrashPairSweep;
import io.bowline.raft.disk.CrashPairSweep.Step;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.common.StoredGroup;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Kills an offline command, or the node before it, and cuts the power during the next command or
/// start. Repeating the command must then give the complete result.
@Tag("long")
class OfflineCrashPairTest {
  private final HostFixture hosts = new HostFixture();

  private static void sweep(CrashDisk initial, Step command, Step start, Step check)
      throws IOException {
    Step startUnlessRefused =
        disk -> {
          try {
            start.run(disk);
          } catch (StorageException e) {
            assertThat(e.isCorrupt()).as("%s", e).isFalse();
          }
        };
    Step repeatAndCheck =
        disk -> {
          command.run(disk);
          check.run(disk.afterPowerCut(false));
        };
    assertThat(CrashPairSweep.run(initial, command, command, repeatAndCheck)).isGreaterThan(50);
    assertThat(CrashPairSweep.run(initial, command, startUnlessRefused, repeatAndCheck))
        .isPositive();
  }

  private static RaftStorage start(CrashDisk disk) throws StorageException {
    return StorageFixture.resume(disk, SMALL);
  }

  private void startHost(CrashDisk disk) throws StorageException {
    hosts.open(disk, DIRECTORY, 1).close();
  }

  private static CrashDisk groupDirectory() throws IOException {
    CrashDisk disk = new CrashDisk();
    try (RaftStorage storage = StorageFixture.bootstrap(disk, SMALL)) {
      StorageFixture.saveBallot(storage, 3);
      StorageFixture.append(storage, Entries.batch(1, 3, 2, 10));
    }
    return disk.afterPowerCut(true);
  }

  @Test
  void renewGroupDirectory() throws IOException {
    sweep(
        groupDirectory(),
        disk -> Renewal.renew(disk, DIRECTORY, hosts.random),
        OfflineCrashPairTest::start,
        disk -> assertThat(StorageFixture.recovered(start(disk))).hasSize(2));
  }

  private CrashDisk hostDirectory(int voters) throws IOException {
    hosts.create("a", voters);
    HostFixture.snapshot(hosts.replica("a", 1), 1);
    hosts.append("a", 1, Entries.batch(2, 3, 1, 10));
    hosts.stop();
    hosts.disk.files().stream()
        .filter(file -> !file.startsWith(DIRECTORY))
        .toList()
        .forEach(hosts.disk::lose);
    return hosts.disk.afterPowerCut(true);
  }

  /// Returns the only group's identity, after checking its snapshot and its last entry.
  private static Identity assertComplete(CrashDisk disk, Path directory, EntryId last)
      throws IOException {
    SharedLogInspection log = SharedLogInspection.open(disk, directory);
    assertThat(log.groups()).hasSize(1);
    StoredGroup group = log.group(log.groups().getFirst());
    RecoverableState state = RecoverableState.of(disk, log, group);
    assertThat(state.snapshot()).isNotNull();
    assertThat(state.last()).isEqualTo(last);
    return group.identity();
  }

  @Test
  void renewHostDirectory() throws IOException {
    sweep(
        hostDirectory(3),
        disk -> HostRenewal.renew(disk, DIRECTORY, List.of(), hosts.random, _ -> {}),
        this::startHost,
        disk -> assertComplete(disk, DIRECTORY, new EntryId(2, 3)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restore(boolean intoHost) throws IOException {
    EntryId last = new EntryId(9, 3);
    SnapshotFiles files = Snapshots.on(new CrashDisk());
    Snapshots.publish(files, last.index(), 0, 10);
    ByteArrayOutputStream backup = new ByteArrayOutputStream();
    try (SnapshotReader reader = files.open(last, Snapshots.FREE)) {
      BackupFormat.write(reader, backup::write);
    }
    var options = new Restoration.Wish(CLUSTER, GROUP, NODE, "host:1", GroupSettings.defaults(), 0);
    sweep(
        new CrashDisk(),
        disk -> {
          var in = new ByteArrayInputStream(backup.toByteArray());
          try {
            if (intoHost) {
              Restoration.restoreIntoHost(in, disk, DIRECTORY, options, hosts.random);
            } else {
              Restoration.restore(in, disk, DIRECTORY, options, hosts.random);
            }
          } catch (DirectoryRefusedException e) {
            assertThat(e.reason()).isEqualTo(Reason.NOT_EMPTY); // an earlier run has finished
          }
        },
        intoHost ? this::startHost : OfflineCrashPairTest::start,
        disk -> {
          if (intoHost) {
            assertComplete(disk, DIRECTORY, last);
          } else {
            assertThat(Objects.requireNonNull(start(disk).snapshots()).kept())
                .containsExactly(last);
          }
        });
  }
}
