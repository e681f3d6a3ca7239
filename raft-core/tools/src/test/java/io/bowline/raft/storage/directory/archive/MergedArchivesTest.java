package io.bowline.raft.storage.directory.archive;

import static io.bowline.raft.storage.directory.archive.ArchiveFixture.reply;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests an off-site copy that never deletes a file, after the source has begun a new folder under
/// the same name. The old folder has a backup of entry 10.
class MergedArchivesTest {
  private final ArchiveFixture old = new ArchiveFixture(new CrashDisk()).begin(10, 1_000);
  private final CrashDisk offSite = new CrashDisk();
  private final ArchiveFixture copy = new ArchiveFixture(offSite);

  MergedArchivesTest() throws IOException {}

  private void copyFrom(ArchiveFixture source) throws IOException {
    offSite.createDirectories(ArchiveFixture.FOLDER);
    for (Path file : source.files("")) {
      offSite.overwrite(file, ((CrashDisk) source.disk).content(file));
    }
  }

  /// Restarts the archiver, which seals its segment, and archives up to `last`.
  private static ArchiveFixture addSegment(ArchiveFixture source, long last, long clock)
      throws IOException {
    source.archiver.close();
    ArchiveFixture restarted = new ArchiveFixture(source.disk);
    restarted.mark(0, 0);
    restarted.appendUpTo(last, clock);
    return restarted;
  }

  private List<String> verify() throws IOException {
    return new ArchiveVerifier(copy.archive()).verify(_ -> {});
  }

  private void assertRefused() throws IOException {
    assertThat(verify()).anyMatch(problem -> problem.contains("holds the files of two archives"));
    assertThatIOException()
        .isThrownBy(() -> copy.archive().locateLast())
        .withMessageContainingAll("holds the files of two archives", "1970-01-01T00:00:09Z");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void newFolderIsNotSilentlyHiddenByTheOldOne(boolean hasSealedASegment) throws IOException {
    addSegment(old, 20, 2_000);
    copyFrom(old);
    ArchiveFixture next = new ArchiveFixture(new CrashDisk()).begin(20, 9_000);
    next.appendUpTo(25, 9_500);
    if (hasSealedASegment) {
      addSegment(next, 30, 10_000);
    }

    copyFrom(next);

    assertRefused();
  }

  @Test
  void oldFolderIsNoticedAlthoughItsFirstSegmentWasPruned() throws IOException {
    addSegment(old, 20, 2_000);
    copyFrom(old);
    offSite.lose(copy.files(".entries").getFirst());

    copyFrom(new ArchiveFixture(new CrashDisk()).begin(15, 9_000));

    assertRefused();
  }

  @Test
  void oldBackupIsNotContinuedWithAnotherHistoryOfTheSameTerm() throws IOException {
    old.appendUpTo(16, 2_000);
    old.backUp(16, 2_000);
    copyFrom(old);
    ArchiveFixture rolledBack = new ArchiveFixture(new CrashDisk()).begin(15, 9_000);
    EntryBatch others =
        EntryBatch.builder(new EntryId(16, 3), 2, 2, 15_500_000_000L)
            .add(EntryType.COMMAND, new byte[1])
            .add(EntryType.COMMAND, new byte[1])
            .build();
    rolledBack.archiver.append(reply(others, 17, 9_500), 9_500);

    copyFrom(rolledBack); // replaces the old folder's only segment

    assertThatIOException()
        .isThrownBy(() -> copy.archive().locateLast())
        .withMessageContaining("another history");
  }

  @Test
  void segmentUnderBothItsNamesIsNotASecondArchive() throws IOException {
    old.appendUpTo(12, 1_500);
    copyFrom(old);
    addSegment(old, 20, 2_000);

    copyFrom(old);

    assertThat(verify()).isEmpty();
    assertThat(copy.archive().locateLast().last().index()).isEqualTo(20);
  }
}
