package io.bowline.raft.storage.directory.archive;

import static io.bowline.raft.storage.directory.archive.ArchiveFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.archive.ArchiveFixture.HOUR;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome.Committed;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Each test starts with an archive that has a backup of entry 10, and keeps two hours.
class ArchiveCheckTest {
  private final CrashDisk disk = new CrashDisk();
  private ArchiveFixture fixture = new ArchiveFixture(disk).begin(10, 1_000);

  ArchiveCheckTest() throws IOException {}

  private List<ArchiveCheck.Problem> check(long since, long now) throws IOException {
    return ArchiveCheck.run(
        Archive.find(disk, DIRECTORY),
        Duration.ofMinutes(5),
        Instant.ofEpochMilli(since),
        Instant.ofEpochMilli(now));
  }

  private void assertFails(long now, String text) throws IOException {
    assertThat(check(0, now))
        .anyMatch(problem -> !problem.isGap() && problem.text().contains(text));
  }

  private void restart() throws IOException {
    fixture.archiver.close();
    fixture = new ArchiveFixture(disk);
    fixture.mark(0, 0);
  }

  private static EntryBatch entry(long index, long term, long time) {
    return EntryBatch.builder(new EntryId(index, term), 1, 1, time)
        .add(EntryType.COMMAND, new byte[1])
        .build();
  }

  @Test
  void gapCountsUntilItIsAcknowledgedOrLeavesTheWindow() throws IOException {
    fixture.archiver.skipGap();
    fixture.begin(20, 9_000);

    assertThat(check(8_999, 9_000)).singleElement().matches(ArchiveCheck.Problem::isGap);
    assertThat(check(9_000, 9_000)).isEmpty();

    fixture.begin(20, 3 * HOUR);
    assertThat(check(0, 3 * HOUR)).isEmpty();
  }

  @Test
  void backupsAreOverdueAfterTwoPeriods() throws IOException {
    fixture.mark(10, 2 * HOUR);

    assertThat(check(0, 2 * HOUR)).isEmpty();
    assertFails(2 * HOUR + 1_001, "has had no backup since");
  }

  @Test
  void backupWithAFutureDateDoesNotFailOnceTheClockIsCorrected() throws IOException {
    fixture.archiver.skipGap();
    fixture.begin(20, 5 * HOUR);
    assertFails(3 * HOUR, "is stale");

    fixture.appendUpTo(22, 3 * HOUR);
    fixture.appendUpTo(24, 3 * HOUR + 9_000);

    assertThat(check(3 * HOUR, 3 * HOUR + 9_000)).isEmpty();
    assertThat(fixture.archive().ranges())
        .last()
        .isEqualTo(
            new Archive.Range(
                20, Instant.ofEpochMilli(3 * HOUR), 24, Instant.ofEpochMilli(3 * HOUR + 9_000)));
  }

  @ParameterizedTest
  @CsvSource({".backup, lost the backup", ".entries, lost a segment", ".open, lost its last"})
  void lostFileIsNotReportedAsAGap(String suffix, String text) throws IOException {
    fixture.appendUpTo(12, 2_000);
    restart();
    fixture.begin(12, 3_000);

    disk.lose(fixture.files(suffix).getFirst());

    assertFails(3_000, text);
  }

  @ParameterizedTest
  @ValueSource(strings = {"MANIFEST", ".entries", ".backup"})
  void truncatedFileIsFoundWithoutAFullRead(String suffix) throws IOException {
    restart();
    Path file = fixture.files(suffix).getFirst();

    disk.overwrite(file, Arrays.copyOf(disk.content(file), 50));

    assertFails(1_000, file + " is corrupt");
  }

  @ParameterizedTest
  @CsvSource({".backup, true", ".backup, false", ".entries, true", ".entries, false"})
  void backupIsDueAfterANeededFileIsLostOrTruncated(String suffix, boolean isLost)
      throws IOException {
    fixture.appendUpTo(12, 2_000);
    restart();
    assertThat(fixture.archiver.checkFiles()).isTrue();
    fixture.appendUpTo(14, 3_000);
    assertThat(fixture.archiver.checkFiles()).isTrue();
    Path file = fixture.files(suffix).getFirst();
    if (isLost) {
      disk.lose(file);
    } else {
      disk.overwrite(file, Arrays.copyOf(disk.content(file), 50));
    }

    boolean isComplete = fixture.archiver.checkFiles();

    assertThat(fixture.archiver.restorableUntil()).isZero();
    assertThat(isComplete).isFalse();
    assertThat(fixture.archiver.isBackupDue(3_000)).isTrue();
    fixture.backUp(14, 3_000);
    assertThat(fixture.archiver.checkFiles()).isTrue();
    assertThat(fixture.archiver.restorableUntil()).isEqualTo(3_000);
    assertThat(check(0, 3_000)).as("the new backup does not hide the loss").isNotEmpty();
  }

  @Test
  void entriesAreFetchedAgainAfterAnOlderCopyReplacesTheOpenSegment() throws IOException {
    Path file = fixture.files(".open").getFirst();
    byte[] copy = disk.content(file).clone();
    fixture.appendUpTo(12, 2_000);
    disk.overwrite(file, copy);

    assertThatIOException().isThrownBy(() -> fixture.appendUpTo(14, 3_000));
    assertThat(fixture.mark(14, 3_000)).isFalse();
    fixture.appendUpTo(14, 3_000);

    assertThat(check(0, 3_000)).isEmpty();
    assertThat(fixture.indexAt(3_000)).isEqualTo(14);
  }

  @Test
  void longerFileThatReplacesTheOpenSegmentIsNotOverwritten() throws IOException {
    CrashDisk volume = new CrashDisk();
    new ArchiveFixture(volume).begin(10, 1_000).appendUpTo(14, 2_000);
    Path file = fixture.files(".open").getFirst();
    disk.overwrite(file, volume.content(file));

    assertThatIOException().isThrownBy(() -> fixture.mark(10, 3_000));
    assertThat(fixture.mark(14, 3_000)).isTrue();

    assertThat(check(0, 3_000)).isEmpty();
    assertThat(fixture.indexAt(2_000)).isEqualTo(14);
  }

  @Test
  void timeBeforeACorruptRecordOfTheOpenSegmentCanBeRestored() throws IOException {
    fixture.appendUpTo(12, 2_000);
    Path file = fixture.files(".open").getFirst();
    int intactBytes = disk.content(file).length;
    fixture.appendUpTo(14, 3_000);
    fixture.appendUpTo(16, 4_000);

    ArchiveFixture.flipByte(disk, file, intactBytes + 200);

    assertFails(4_000, "is corrupt");
    assertThat(fixture.indexAt(2_000)).isEqualTo(12);
  }

  @Test
  void requestInAMissingFolderDoesNotCountAsAnswered() throws IOException {
    assertThat(new BackupRequest(disk, DIRECTORY.resolve("moved")).isPending()).isTrue();
  }

  @Test
  void folderThatLosesAllFilesUnderTheArchiverFailsUntilAcknowledged() throws IOException {
    for (Path file : fixture.files("")) {
      disk.lose(file);
    }
    assertThatIOException().isThrownBy(() -> fixture.mark(10, 2_000));

    fixture.begin(12, 3_000);

    assertFails(3_000, "lost the backup");
    assertThat(check(3_000, 3_000)).isEmpty();
  }

  @Test
  void folderWithoutAManifestIsCheckedForTheRetentionOfTheLatestOne() throws IOException {
    fixture.archiver.skipGap();
    fixture.begin(20, 9_000);
    disk.lose(fixture.files("MANIFEST").getFirst());
    ArchivePolicy month = new ArchivePolicy(Duration.ofHours(1), Duration.ofDays(30));

    new ArchiveFixture(disk, "shop", month)
        .archiver.append(
            new Committed<>(new FoundingId(1, 2), 5, new AppliedEntries(EntryBatch.EMPTY, HOUR, 0)),
            HOUR);

    assertThat(check(0, Duration.ofDays(10).toMillis())).anyMatch(ArchiveCheck.Problem::isGap);
  }

  @Test
  void folderWithoutAManifestTakesItsFirstTermFromItsOldestBackup() throws IOException {
    disk.lose(fixture.files("MANIFEST").getFirst());

    assertThat(fixture.archive().firstTerm()).isEqualTo(3);
  }

  @Test
  void lostLaterBackupFailsUntilItIsReplacedAndAcknowledged() throws IOException {
    fixture.appendUpTo(12, 2_000);
    disk.lose(fixture.backUp(12, 2_000).file());
    restart();
    fixture.appendUpTo(14, 3_000);
    assertThat(check(3_000, 3_000)).isNotEmpty();

    fixture.backUp(14, 3_000);

    assertFails(3_000, "lost the backup of entry 12");
    assertThat(check(3_000, 3_000)).isEmpty();
  }

  @Test
  void folderOfAnUndoneRewindIsCheckedForItsOwnPeriod() throws IOException {
    FoundingId rewound = new FoundingId(1, 2);
    fixture.archiver.append(
        new Committed<>(rewound, 5, new AppliedEntries(EntryBatch.EMPTY, 4 * HOUR, 0)), 4 * HOUR);
    fixture.begin(10, 5 * HOUR);
    assertThat(check(0, 5 * HOUR)).isEmpty();

    disk.overwrite(DIRECTORY.resolve("orders." + rewound).resolve("MANIFEST"), new byte[1]);

    assertFails(5 * HOUR, "MANIFEST is corrupt");
  }

  @Test
  void destructionDoesNotHideAnotherHistory() throws IOException {
    assertThatIOException().isThrownBy(() -> fixture.archiver.compareHistory(entry(10, 3, 77)));
    fixture.archiver.close();

    Archiver.recordDestruction(fixture.archive());

    assertFails(1_000, "another history");
  }

  @Test
  void freshFolderOfAnotherClusterDoesNotHideAStaleOne() throws IOException {
    Archiver staging =
        new ArchiveFixture(disk, "staging", new ArchivePolicy(Duration.ofHours(1), null)).archiver;

    staging.append(
        new Committed<>(new FoundingId(1, 2), 5, new AppliedEntries(EntryBatch.EMPTY, HOUR, 0)),
        HOUR);

    assertFails(HOUR, "is stale");
  }

  @ParameterizedTest
  @ValueSource(longs = {10, 12}) // the last entry is the backup's, or in a segment
  void otherHistoryStopsTheArchiverUntilTheArchivedOneReturns(long last) throws IOException {
    fixture.appendUpTo(last, 2_000);
    restart();
    assertThat(fixture.archiver.comparisonIndex()).isEqualTo(last);

    assertThatIOException().isThrownBy(() -> fixture.archiver.compareHistory(entry(last, 3, 77)));
    restart();
    assertThatIOException()
        .isThrownBy(() -> fixture.appendUpTo(15, 3_000))
        .withMessageContaining("another history");
    assertFails(3_000, "another history");

    fixture.archiver.compareHistory(ArchiveFixture.entries(last, last, 200));
    fixture.appendUpTo(15, 3_000);
    assertThat(check(0, 3_000)).isEmpty();
  }

  @Test
  void verifierFindsHistoriesThatAnOlderArchiverHasMixed() throws IOException {
    fixture.appendUpTo(12, 2_000);
    fixture.archiver.close();
    DatedEntries lowerTerm =
        new DatedEntries(entry(13, 2, 13_000_000_000L), 2_000, 3_000, 0, false);

    new SegmentWriter(fixture.archive().files())
        .append(new ArchiveRecord(ArchiveFixture.ID, lowerTerm, 13, 3_000, 0, 0));

    assertThat(new ArchiveVerifier(fixture.archive()).verify(_ -> {}))
        .singleElement()
        .asString()
        .contains("mixes two histories at entry 12@3");
  }
}
