package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.directory.archive.ArchivePolicy;
import io.bowline.raft.storage.directory.archive.Archiver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests `archive verify` on the folders of an idle group, which keep one day.
class ArchiveVerifyTest {
  private final Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);

  @TempDir Path archive;
  @TempDir Path scratch;

  /// Runs an archiver for one record, and for a backup if one is due. Each run adds a segment.
  private void archiveOnce(int history, Instant date) throws IOException {
    Membership members = RestoreArchiveTest.members(history);
    long millis = date.toEpochMilli();
    ArchivePolicy daily = new ArchivePolicy(Duration.ofDays(1), Duration.ofDays(1));
    try (Archiver archiver =
        new Archiver(new FileDisk(), archive, "shop", GroupId.of("orders"), daily)) {
      AppliedEntries reply = new AppliedEntries(EntryBatch.EMPTY, millis, 10);
      archiver.append(new Outcome.Committed<>(FoundingId.of(members), 10, reply), millis);
      if (archiver.isBackupDue(millis)) {
        RestoreArchiveTest.backUp(archiver, members, new EntryId(10, history), scratch, millis);
      }
    }
  }

  private Archive writeFolderWithoutItsLastSegment() throws IOException {
    archiveOnce(1, now.minusSeconds(300));
    archiveOnce(1, now.minusSeconds(200));
    Archive folder = Archive.find(new FileDisk(), archive).getFirst();
    Files.delete(folder.folder().resolve("0000000002.open"));
    return folder;
  }

  private CommandOutput verify(Instant since) {
    return CommandOutput.of("archive", "verify", archive.toString(), "--since=" + since);
  }

  @Test
  void lostLastSegmentOfTheCurrentFolderCannotBeAcknowledged() throws IOException {
    writeFolderWithoutItsLastSegment();

    CommandOutput result = verify(now);

    assertThat(result.out()).contains("has lost its last segment").doesNotContain("intact");
    assertThat(result.exit()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lostLastSegmentOfAnEndedFolderFailsUntilAcknowledged(boolean isDestroyed)
      throws IOException {
    Archive folder = writeFolderWithoutItsLastSegment();
    if (isDestroyed) {
      Archiver.recordDestruction(folder);
    } else {
      archiveOnce(2, now.minusSeconds(100));
    }
    Instant since = now.minusSeconds(isDestroyed ? 300 : 100).plusMillis(1);

    CommandOutput result = verify(Instant.EPOCH);

    assertThat(result.out()).contains("has lost its last segment", "--since " + since);
    assertThat(result.exit()).isEqualTo(1);
    assertThat(verify(since).exit()).isZero();
  }

  @Test
  void archiveThatIsYoungerThanItsRetentionPassesWithANote() throws IOException {
    archiveOnce(2, now);

    CommandOutput young = verify(Instant.EPOCH);

    assertThat(young.out()).containsPattern("note: .* " + now + ".* retention of 1 day");
    assertThat(young.exit()).isZero();

    archiveOnce(1, now.minus(Duration.ofHours(25)));
    assertThat(verify(Instant.EPOCH).out()).doesNotContain("retention");
  }
}
