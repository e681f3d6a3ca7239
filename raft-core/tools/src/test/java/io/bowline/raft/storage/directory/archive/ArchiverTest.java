package io.bowline.raft.storage.directory.archive;

import static io.bowline.raft.storage.directory.archive.ArchiveFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.archive.ArchiveFixture.HOUR;
import static io.bowline.raft.storage.directory.archive.ArchiveFixture.backupBytes;
import static io.bowline.raft.storage.directory.archive.ArchiveFixture.entries;
import static io.bowline.raft.storage.directory.archive.ArchiveFixture.flipByte;
import static io.bowline.raft.storage.directory.archive.ArchiveFixture.reply;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome.Committed;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ArchiverTest {
  private final CrashDisk disk = new CrashDisk();
  private final ArchiveFixture fixture = new ArchiveFixture(disk);
  private final Archiver archiver = fixture.archiver;

  /// Returns a new archiver that has opened the folder, but has not written a record.
  private static ArchiveFixture restartOn(CrashDisk disk) throws IOException {
    ArchiveFixture restarted = new ArchiveFixture(disk);
    assertThat(restarted.mark(0, 0)).isFalse();
    return restarted;
  }

  /// Archives ten entries, a backup and a new segment for each hour.
  private static ArchiveFixture archiveHours(CrashDisk disk, int hours) throws IOException {
    ArchiveFixture current = new ArchiveFixture(disk).begin(10, HOUR);
    for (int hour = 2; hour <= hours; hour++) {
      current.archiver.close();
      current = restartOn(disk);
      current.appendUpTo(10L * hour, hour * HOUR);
      current.backUp(10L * hour, hour * HOUR);
    }
    return current;
  }

  @Test
  void replyThatDoesNotContinueTheArchiveIsIgnored() throws IOException {
    fixture.begin(10, 1_000);

    assertThat(fixture.mark(9, 2_000)).isFalse();
    assertThat(fixture.mark(20, 2_000)).isFalse();
    assertThat(archiver.append(reply(entries(12, 13, 8), 13, 2_000), 2_000)).isFalse();
    assertThat(archiver.append(reply(entries(10, 13, 8), 13, 2_000), 2_000)).isFalse();
    assertThat(archiver.nextIndex()).isEqualTo(11);
    assertThat(fixture.archive().ranges().getFirst().until().toEpochMilli()).isEqualTo(1_000);
  }

  @Test
  void backupIsDueAfterTheFirstMarkOnScheduleAndAfterAGap() throws IOException {
    assertThat(archiver.isBackupDue(1_000)).isFalse();
    fixture.mark(10, 1_000);
    assertThat(archiver.isBackupDue(1_000)).isTrue();
    fixture.backUp(10, 1_000);
    assertThat(archiver.isBackupDue(HOUR)).isFalse();
    assertThat(archiver.isBackupDue(HOUR + 1_000)).isTrue();

    archiver.skipGap();
    assertThat(archiver.isBackupDue(5_000)).isFalse();
    fixture.mark(20, 5_000);
    assertThat(archiver.isBackupDue(5_000)).isTrue();

    ArchiveFixture restarted = restartOn(disk.afterPowerCut(false));
    restarted.mark(20, 6_000);
    assertThat(restarted.archiver.isBackupDue(6_000)).isTrue();
  }

  @Test
  void backupWaitsUntilTheArchiveHasCaughtUp() throws IOException {
    fixture.begin(10, 1_000);

    archiver.append(reply(entries(11, 20, 8), 40, 2 * HOUR), 2 * HOUR);
    assertThat(archiver.isBackupDue(2 * HOUR)).isFalse();

    fixture.appendUpTo(40, 2 * HOUR);
    assertThat(archiver.isBackupDue(2 * HOUR)).isTrue();
  }

  @Test
  void backupIsDueAfterARaiseEvenAcrossARestart() throws IOException {
    fixture.begin(10, 1_000);
    byte[] raise = Snapshots.metaAtLevel3(11).membership().membership().encode();
    EntryBatch entry =
        EntryBatch.builder(new EntryId(11, 3), 1, raise.length, 11_000_000_000L)
            .add(EntryType.MEMBERSHIP, raise)
            .build();
    archiver.append(reply(entry, 11, 3_000), 3_000);
    assertThat(archiver.isBackupDue(3_000)).isTrue();

    ArchiveFixture restarted = restartOn(disk.afterPowerCut(false));
    restarted.mark(11, 4_000);
    assertThat(restarted.archiver.isBackupDue(4_000)).isTrue();
    restarted.store(backupBytes(Snapshots.metaAtLevel3(11)), 4_000);
    assertThat(restarted.archiver.isBackupDue(9_000)).isFalse();
  }

  @Test
  void corruptBackupIsNotPublishedAndAttemptsBackOff() throws IOException {
    fixture.mark(10, 1_000);
    byte[] corrupt = backupBytes(Snapshots.meta(10));
    corrupt[100] ^= 1;

    assertThatIOException().isThrownBy(() -> fixture.store(corrupt, 1_000));
    assertThatIOException().isThrownBy(() -> fixture.store(corrupt, 2_000));

    assertThat(fixture.files(""))
        .map(file -> file.getFileName().toString())
        .containsExactly("0000000001.open", "MANIFEST");
    assertThat(archiver.isBackupDue(3_999)).isFalse();
    assertThat(archiver.isBackupDue(4_000)).isTrue();
  }

  @Test
  void newBootstrapIdGetsItsOwnFolderAndTheOldOneIsLeftAlone() throws IOException {
    ArchiveFixture old = archiveHours(disk, 4);
    List<Path> files = old.files("");
    FoundingId next = new FoundingId(1, 2);

    old.archiver.append(
        new Committed<>(next, 5, new AppliedEntries(EntryBatch.EMPTY, 9 * HOUR, 0)), 9 * HOUR);

    assertThat(old.archiver.bootstrapId()).isEqualTo(next);
    assertThat(old.archiver.nextIndex()).isEqualTo(6);
    assertThatIOException()
        .isThrownBy(() -> old.backUp(40, 9 * HOUR))
        .withMessageContaining("has bootstrap ID");
    assertThat(old.archiver.prune(9 * HOUR)).isZero();
    assertThat(old.files("")).isEqualTo(files);
    assertThat(Archive.find(disk, DIRECTORY)).hasSize(2);
    assertThat(old.indexAt(4 * HOUR)).isEqualTo(40);
  }

  @Test
  void secondArchiverChangesNothingUntilTheFirstHasStopped() throws IOException {
    fixture.begin(10, 1_000);
    ArchiveFixture second = new ArchiveFixture(disk);
    int operations = disk.operations();

    assertThatIOException().isThrownBy(() -> second.mark(10, 2_000)).withMessageContaining("held");
    assertThat(second.archiver.prune(2_000)).isZero();
    assertThat(disk.operations()).isEqualTo(operations);

    archiver.close();
    assertThat(second.mark(10, 3_000)).isTrue();
  }

  @Test
  void pruningKeepsTheNewestBackupThatIsOldEnoughAndEverythingAfterIt() throws IOException {
    ArchiveFixture current = archiveHours(disk, 5);

    assertThat(current.archiver.prune(5 * HOUR)).isPositive();

    assertThat(current.archive().backups())
        .extracting(b -> b.last().index())
        .containsExactly(30L, 40L, 50L);
    assertThat(current.files(".entries")).hasSize(2);
    assertThat(current.indexAt(3 * HOUR)).isEqualTo(30);
    assertThat(current.indexAt(4 * HOUR - 5_000)).isEqualTo(35);
    assertThat(current.archiver.prune(5 * HOUR)).isZero();
  }

  @Test
  void nothingIsPrunedIfTheClocksDisagreeOrTheKeptBackupIsCorrupt() throws IOException {
    ArchiveFixture current = archiveHours(disk, 5);
    List<Path> files = current.files("");

    assertThat(current.archiver.prune(100 * HOUR)).isZero();
    flipByte(disk, current.files(".backup").get(2), 100);
    assertThatIOException().isThrownBy(() -> current.archiver.prune(5 * HOUR));

    assertThat(current.files("")).isEqualTo(files);
  }

  @Test
  void fullDiskStopsBackupsUntilPruningHasFreedSpace() throws IOException {
    ArchiveFixture current = archiveHours(disk, 5);
    disk.limitTo(disk.used());

    for (int attempt = 0; attempt < 3; attempt++) {
      assertThatIOException().isThrownBy(() -> current.appendUpTo(55, 7 * HOUR));
    }
    assertThat(current.archiver.isBackupDue(7 * HOUR)).isFalse();
    assertThat(current.indexAt(5 * HOUR)).isEqualTo(50);
    assertThat(current.archiver.prune(7 * HOUR)).isPositive();
    current.appendUpTo(55, 7 * HOUR);

    assertThat(current.indexAt(7 * HOUR)).isEqualTo(55);
    assertThat(current.archiver.isBackupDue(7 * HOUR)).isTrue();
  }

  @Test
  void failedFsyncLosesNothingWhetherOrNotTheArchiverRestarts() throws IOException {
    fixture.begin(10, 1_000);
    disk.failFsync(1);
    assertThatIOException().isThrownBy(() -> fixture.appendUpTo(20, 1_500));
    CrashDisk killed = disk.afterProcessCrash();

    fixture.appendUpTo(25, 2_000);
    restartOn(killed).appendUpTo(25, 2_000);

    for (CrashDisk each : List.of(disk, killed)) {
      ArchiveFixture reader = new ArchiveFixture(each.afterPowerCut(false));
      assertThat(new ArchiveVerifier(reader.archive()).verify(_ -> {})).isEmpty();
      assertThat(reader.indexAt(2_000)).isEqualTo(25);
    }
  }

  @Test
  void crashAtEveryOperationKeepsEverythingThatWasAppended() throws IOException {
    archiveHours(disk, 4);
    Random random = new Random(1);
    boolean finished = false;
    for (int cut = 0; !finished; cut++) {
      CrashDisk crashing = disk.afterProcessCrash();
      crashing.cutBefore(cut);
      long durable = 40;
      try {
        ArchiveFixture running = restartOn(crashing);
        for (; durable < 50; durable += 5) {
          running.appendUpTo(durable + 5, 5 * HOUR);
        }
        running.backUp(48, 5 * HOUR);
        finished = running.archiver.prune(5 * HOUR) > 0;
      } catch (CrashDisk.PowerCut _) {
        // The states after the crash are checked below.
      }
      for (CrashDisk state : crashing.sampleCrashStates(random, 4)) {
        Archive archive = new ArchiveFixture(state).archive();
        assertThat(new ArchiveVerifier(archive).verify(_ -> {})).isEmpty();
        assertThat(archive.locate(durable).last().index()).isEqualTo(durable);
        ArchiveFixture restarted = restartOn(state);
        restarted.appendUpTo(60, 6 * HOUR);
        assertThat(restarted.indexAt(3 * HOUR)).isEqualTo(30);
        assertThat(restarted.indexAt(6 * HOUR)).isEqualTo(60);
        assertThat(restarted.archive().ranges()).hasSize(1);
      }
    }
  }

  @Test
  void metadataFileOfMacOsIsNotAGroup() throws IOException {
    fixture.begin(10, 1_000);
    disk.create(ArchiveFixture.DIRECTORY.resolve("._orders." + ArchiveFixture.ID)).close();

    assertThat(Archive.folderPaths(disk, ArchiveFixture.DIRECTORY))
        .containsExactly(ArchiveFixture.FOLDER);
  }
}
