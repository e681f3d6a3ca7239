package io.bowline.raft.storage.directory.archive;

import static io.bowline.raft.storage.directory.archive.ArchiveFixture.FOLDER;
import static io.bowline.raft.storage.directory.archive.ArchiveFixture.HOUR;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome.Committed;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests which retention applies to a folder, and which backups and records are due.
class ArchivePolicyTest {
  private static final long DAY = 24 * HOUR;
  private final CrashDisk disk = new CrashDisk();

  private ArchiveFixture start(String cluster, Duration keep, boolean confirmed) {
    return new ArchiveFixture(
        disk, cluster, new ArchivePolicy(Duration.ofDays(1), 2_000, keep, confirmed));
  }

  private void archiveTwentyDays() throws IOException {
    ArchiveFixture fixture = start("shop", Duration.ofDays(30), false).begin(1, DAY);
    for (int day = 2; day <= 20; day++) {
      fixture.appendUpTo(day, day * DAY);
      fixture.backUp(day, day * DAY);
    }
    fixture.archiver.close();
  }

  @ParameterizedTest
  @CsvSource({
    "true, , false, 20, keeping 30 days",
    "false, , false, 20, keeping 20 days",
    "true, PT1M, false, 20, 1 minute. Add --confirm",
    "false, PT1M, false, 20, 1 minute. Add --confirm",
    "true, PT1M, true, 2, keeping 1 minute",
    "true, P2D, false, 3, keeping 2 days"
  })
  void onlyADeliberateOptionShortensTheRetention(
      boolean hasManifest, Duration keep, boolean confirmed, int backupsLeft, String policy)
      throws IOException {
    archiveTwentyDays();
    if (!hasManifest) {
      disk.lose(FOLDER.resolve("MANIFEST"));
    }
    ArchiveFixture restarted = start("shop", keep, confirmed);

    restarted.mark(20, 20 * DAY);
    restarted.archiver.prune(20 * DAY);

    assertThat(restarted.archive().backups()).hasSize(backupsLeft);
    assertThat(restarted.archiver.describePolicy()).contains(policy);
  }

  @ParameterizedTest
  @CsvSource({"shop, 30 days", "staging, 7 days"})
  void newFolderInheritsTheRetentionOfItsOwnCluster(String cluster, String keep)
      throws IOException {
    archiveTwentyDays();
    Archiver archiver = start(cluster, null, false).archiver;

    archiver.append(
        new Committed<>(new FoundingId(1, 2), 5, new AppliedEntries(EntryBatch.EMPTY, 21 * DAY, 0)),
        21 * DAY);

    assertThat(archiver.describePolicy()).contains("keeping " + keep);
  }

  @Test
  void unchangedShortRetentionNeedsNoConfirmationAfterAnUpgrade() throws IOException {
    Duration keep = Duration.ofMinutes(30);
    ArchiveFixture old = start("shop", keep, false).begin(1, HOUR).begin(1, 2 * HOUR);
    old.mark(1, 2 * HOUR + keep.toMillis() + 30_000); // before the next pruning
    old.archiver.close();
    disk.lose(FOLDER.resolve("MANIFEST"));
    ArchiveFixture upgraded = start("shop", keep, false);

    upgraded.mark(1, 3 * HOUR);

    assertThat(upgraded.archiver.describePolicy()).contains("keeping 30 minutes");
  }

  @Test
  void shorterRetentionFreesAFullDisk() throws IOException {
    archiveTwentyDays();
    disk.limitTo(disk.used());
    ArchiveFixture restarted = start("shop", Duration.ofDays(2), false);

    assertThatIOException().isThrownBy(() -> restarted.mark(20, 20 * DAY + 1));
    assertThat(restarted.archiver.restorableUntil()).isEqualTo(20 * DAY);
    assertThat(restarted.archiver.prune(20 * DAY)).isPositive();
    assertThat(restarted.mark(20, 20 * DAY + 2)).isTrue();
  }

  @Test
  void requestIsAnsweredOnlyByABackupThatBeginsAfterItAndSucceeds() throws IOException {
    ArchiveFixture fixture = start("shop", null, false).begin(10, 1_000);
    BackupRequest request = new BackupRequest(disk, FOLDER);
    try (Archiver.PendingBackup earlier = fixture.archiver.beginBackup(2_000)) {
      request.submit();
      earlier.write(ArchiveFixture.backupBytes(Snapshots.meta(10)));
      earlier.publish(2_000);
    }
    assertThatIOException().isThrownBy(() -> fixture.store(new byte[1], 3_000));
    assertThat(fixture.archiver.isBackupDue(9_000)).isTrue();

    fixture.backUp(10, 9_000);

    assertThat(request.isPending()).isFalse();
    assertThat(fixture.archiver.isBackupDue(HOUR)).isFalse();
  }

  @Test
  void backupIsDueByTheVolumeOfEntriesEvenAcrossARestart() throws IOException {
    ArchiveFixture fixture = start("shop", null, false).begin(10, 1_000);
    fixture.appendUpTo(15, 2_000);
    assertThat(fixture.archiver.isBackupDue(2_000)).isFalse();
    fixture.archiver.close();
    ArchiveFixture restarted = start("shop", null, false);
    restarted.mark(15, 3_000);

    restarted.appendUpTo(20, 4_000);
    assertThat(restarted.archiver.isBackupDue(4_000)).isTrue();

    restarted.backUp(20, 4_000);
    assertThat(restarted.archiver.isBackupDue(HOUR)).isFalse();
  }

  @Test
  void idleGroupWritesOneRecordPerIntervalAndItsNextEntryIsDatedExactly() throws IOException {
    ArchiveFixture fixture = start("shop", null, false).begin(10, 1_000);
    fixture.archiver.setIdleRecordInterval(Duration.ofSeconds(15));

    for (long clock = 1_500; clock <= 61_000; clock += 500) {
      fixture.mark(10, clock);
    }
    fixture.appendUpTo(11, 61_500);

    assertThat(fixture.archive().files().readOpen(1).records()).hasSize(1 + 4 + 1);
    assertThat(fixture.indexAt(61_499)).isEqualTo(10);
    assertThat(fixture.indexAt(61_500)).isEqualTo(11);
    assertThat(fixture.restoreTo(61_500).estimated()).isFalse();
  }

  @Test
  void manifestOfVersionOneIsWrittenAndRead() throws IOException {
    ArchiveFixture fixture = start("shop", null, false).begin(10, 1_000);
    byte[] golden =
        Files.readAllBytes(Path.of("src/test/resources/golden/storage/archive-manifest.txt"));

    assertThat(disk.content(FOLDER.resolve("MANIFEST"))).isEqualTo(golden);
    assertThat(fixture.archive().manifest())
        .isEqualTo(
            new FolderManifest(
                "shop",
                Duration.ofDays(7),
                Duration.ofDays(1),
                1_000,
                1_000,
                3,
                1,
                List.of(10L),
                FolderManifest.State.FOLLOWING));
  }
}
