package io.bowline.raft.storage.directory.archive;

import static io.bowline.raft.storage.directory.archive.ArchiveFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.archive.ArchiveFixture.FOLDER;
import static io.bowline.raft.storage.directory.archive.ArchiveFixture.HOUR;
import static io.bowline.raft.storage.directory.archive.ArchiveFixture.entries;
import static io.bowline.raft.storage.directory.archive.ArchiveFixture.flipByte;
import static io.bowline.raft.storage.directory.archive.ArchiveFixture.reply;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class ArchiveTest {
  private final CrashDisk disk = new CrashDisk();
  private final ArchiveFixture fixture = new ArchiveFixture(disk).begin(10, 10_000);

  ArchiveTest() throws IOException {}

  private Archive.Target before(long index, long term) throws IOException {
    return ArchiveSearch.locateBefore(Archive.find(disk, DIRECTORY), new EntryId(index, term));
  }

  private ArchiveFixture restart() throws IOException {
    fixture.archiver.close();
    ArchiveFixture restarted = new ArchiveFixture(disk);
    restarted.mark(0, 0);
    return restarted;
  }

  @Test
  void timeSelectsTheLastMarkAtOrBeforeIt() throws IOException {
    fixture.appendUpTo(12, 10_300);
    fixture.appendUpTo(15, 10_600);
    fixture.mark(15, 70_000);

    assertThat(fixture.indexAt(10_000)).isEqualTo(10);
    assertThat(fixture.indexAt(10_299)).isEqualTo(10);
    assertThat(fixture.indexAt(10_300)).isEqualTo(12);
    assertThat(fixture.indexAt(10_599)).isEqualTo(12);
    assertThat(fixture.indexAt(70_000)).isEqualTo(15);
    assertThat(fixture.restoreTo(10_400).date()).isEqualTo(Instant.ofEpochMilli(10_300));
    assertThat(fixture.restoreTo(10_400).estimated()).isFalse();
    assertThat(fixture.archive().highestTerm()).isEqualTo(3);
  }

  @Test
  void entriesOfAnOutageAreDatedBackwardsAsAnEstimate() throws IOException {
    fixture.archiver.append(reply(entries(11, 20, 8), 40, 45_000), 45_000);

    assertThat(fixture.archive().ranges().getFirst().until())
        .isEqualTo(Instant.ofEpochMilli(25_000));

    fixture.appendUpTo(40, 45_000);

    assertThat(fixture.indexAt(17_500)).isEqualTo(12);
    assertThat(fixture.indexAt(35_000)).isEqualTo(30);
    assertThat(fixture.restoreTo(35_000).estimated()).isTrue();
  }

  @Test
  void jumpOfEitherClockIsIgnored() throws IOException {
    long[][] nodeAndOwn = {{HOUR, 10_200}, {0, 10_400}, {10_600, HOUR}, {10_800, 0}};
    for (long[] clocks : nodeAndOwn) {
      long index = fixture.archiver.nextIndex();
      fixture.archiver.append(reply(entries(index, index, 8), index, clocks[0]), clocks[1]);

      long date = 10_000 + 200 * (index - 10);
      assertThat(fixture.indexAt(date - 1)).isEqualTo(index - 1);
      assertThat(fixture.indexAt(date)).isEqualTo(index);
      assertThat(fixture.restoreTo(date).estimated()).isTrue();
    }
  }

  /// Archives one entry, and returns its date.
  private static long dateWith(ArchiveFixture archiving, long nodeClock, long ownClock)
      throws IOException {
    long index = archiving.archiver.nextIndex();
    archiving.archiver.append(reply(entries(index, index, 8), index, nodeClock), ownClock);
    return archiving.archive().locate(index).date().toEpochMilli();
  }

  @Test
  void archiversSlowClockNeverDatesAnEntryTooEarly() throws IOException {
    long node = 10_000;
    for (long lag = 0; lag <= 5_000; lag += 100) {
      node += 200;
      assertThat(dateWith(fixture, node, node - lag)).isEqualTo(node);
    }
    node += 6_000; // a failover
    assertThat(dateWith(fixture, node, node - 5_000)).isEqualTo(node);
    node += HOUR;
    assertThat(dateWith(restart(), node, node - 5_000)).isEqualTo(node);
  }

  @Test
  void newLeadersWrongClockIsIgnoredForAsLongAsItIsWrong() throws IOException {
    assertThat(dateWith(fixture, 15_000 + HOUR, 15_000)).isEqualTo(15_000);
    assertThat(dateWith(fixture, 3 * HOUR, 2 * HOUR)).isEqualTo(2 * HOUR);
    assertThat(dateWith(fixture, 2 * HOUR + 10_000, 2 * HOUR + 40_000))
        .isEqualTo(2 * HOUR + 40_000);
  }

  @Test
  void timeThatBothClocksRepeatedIsAmbiguous() throws IOException {
    fixture.appendUpTo(12, 60_000);
    fixture.appendUpTo(14, 30_000);
    fixture.appendUpTo(16, 90_000);

    assertThatIOException()
        .isThrownBy(() -> fixture.indexAt(40_000))
        .withMessageContaining("ambig");
    assertThat(fixture.indexAt(90_000)).isEqualTo(16);
  }

  @Test
  void targetInAGapOrOutsideNamesTheNearestOnes() throws IOException {
    fixture.appendUpTo(12, 11_000);
    fixture.archiver.skipGap();
    fixture.mark(30, 30_000);
    fixture.appendUpTo(34, 31_000);
    fixture.backUp(32, 31_000);
    String end = "1970-01-01T00:00:11Z (up to entry 12)";
    String start = "1970-01-01T00:00:31Z (up to entry 32)";

    assertThat(fixture.archive().ranges()).hasSize(2);
    for (long time : new long[] {20_000, 30_500}) {
      assertThatIOException()
          .isThrownBy(() -> fixture.indexAt(time))
          .withMessageEndingWith(end + " or " + start);
    }
    assertThatIOException()
        .isThrownBy(() -> fixture.archive().locate(31))
        .withMessageEndingWith(end + " or " + start);
    assertThatIOException().isThrownBy(() -> fixture.indexAt(5)).withMessageContaining("entry 10)");
    assertThatIOException()
        .isThrownBy(() -> ArchiveSearch.locate(List.of(fixture.archive()), Instant.MAX))
        .withMessageContaining("entry 34)");
  }

  @Test
  void wholeArchiveIsRefusedUntilABackupFollowsItsLastGap() throws IOException {
    fixture.appendUpTo(12, 11_000);
    fixture.archiver.skipGap();
    fixture.mark(30, 30_000);

    assertThatIOException()
        .isThrownBy(() -> fixture.archive().locateLast())
        .withMessageContainingAll("entry 30", "00:00:11Z (up to entry 12)");
    assertThat(fixture.indexAt(11_000)).isEqualTo(12);
    assertThat(new ArchiveVerifier(fixture.archive()).verify(_ -> {})).isEmpty();

    fixture.backUp(30, 31_000);
    assertThat(fixture.archive().locateLast().last().index()).isEqualTo(30);
  }

  @Test
  void entryTargetNeedsItsTerm() throws IOException {
    fixture.appendUpTo(15, 10_500);

    assertThat(before(11, 3).last()).isEqualTo(new EntryId(10, 3));
    assertThat(before(15, 3).last()).isEqualTo(new EntryId(14, 3));
    assertThatIOException().isThrownBy(() -> before(15, 2)).withMessageContaining("is 15@3");
    assertThatIOException().isThrownBy(() -> before(17, 3)).withMessageContaining("entry 15)");
  }

  @Test
  void backupOfAnotherHistoryIsRefused() throws IOException {
    fixture.appendUpTo(15, 10_500);
    SnapshotMeta meta = Snapshots.meta(12);
    fixture.store(
        ArchiveFixture.backupBytes(
            new SnapshotMeta(meta.id(), new EntryId(12, 2), 0, meta.founding(), meta.membership())),
        10_500);

    assertThatIOException().isThrownBy(() -> before(15, 3)).withMessageContaining("another hist");
  }

  @Test
  void corruptBackupIsReportedAndAnOlderOneIsUsed() throws IOException {
    fixture.appendUpTo(15, 10_500);
    Path newer = fixture.backUp(12, 10_500).file();
    Path older = fixture.files(".backup").getFirst();
    flipByte(disk, newer, 100);

    assertThat(fixture.restoreTo(10_500).backup().file()).isEqualTo(older);
    assertThat(new ArchiveVerifier(fixture.archive()).verify(_ -> {}))
        .singleElement()
        .asString()
        .contains("" + newer);

    flipByte(disk, newer, 100);
    flipByte(disk, older, 100);

    assertThatIOException()
        .isThrownBy(() -> fixture.archive().locate(11))
        .withMessageContainingAll(older.toString(), "(up to entry 12)");
  }

  @Test
  void everyFlippedByteOfASealedSegmentIsReported() throws IOException {
    fixture.appendUpTo(11, 10_500);
    fixture.appendUpTo(12, 11_000);
    restart().appendUpTo(13, 11_500);
    Path sealed = fixture.files(".entries").getFirst();

    for (int offset = 0; offset < disk.content(sealed).length; offset++) {
      flipByte(disk, sealed, offset);
      assertThat(new ArchiveVerifier(fixture.archive()).verify(_ -> {})).hasSize(1);
      flipByte(disk, sealed, offset);
    }
    flipByte(disk, sealed, -1);

    assertThatIOException()
        .isThrownBy(() -> fixture.indexAt(11_500))
        .withMessageContainingAll(sealed.toString(), "(up to entry 11)");
    assertThat(fixture.archive().locate(11).last().index()).isEqualTo(11);
  }

  @Test
  void timeThatACorruptSegmentSuggestsCanBeRestored() throws IOException {
    fixture.appendUpTo(11, 10_500);
    fixture.appendUpTo(12, 11_000);
    restart().appendUpTo(13, 11_500);
    flipByte(disk, fixture.files(".entries").getFirst(), -1);

    // The corrupt record may hold further entries of the time 10,500.
    assertThatIOException()
        .isThrownBy(() -> fixture.indexAt(10_500))
        .withMessageContaining("Nearest possible: " + Instant.ofEpochMilli(10_499));
    assertThat(fixture.indexAt(10_499)).isEqualTo(10);
  }

  @Test
  void tornTailIsIgnoredButEarlierCorruptionOfTheOpenSegmentIsReported() throws IOException {
    fixture.appendUpTo(11, 10_500);
    fixture.appendUpTo(12, 11_000);
    Path open = fixture.files(".open").getFirst();
    flipByte(disk, open, -1);

    assertThat(new ArchiveVerifier(fixture.archive()).verify(_ -> {})).isEmpty();
    assertThat(fixture.archive().ranges().getFirst().lastIndex()).isEqualTo(11);

    flipByte(disk, open, 100);

    assertThat(new ArchiveVerifier(fixture.archive()).verify(_ -> {}))
        .singleElement()
        .asString()
        .contains("" + open);

    restart().appendUpTo(12, 11_500);

    assertThat(new ArchiveVerifier(fixture.archive()).verify(_ -> {})).isEmpty();
    assertThat(fixture.indexAt(11_500)).isEqualTo(12);
  }

  @Test
  void missingSegmentIsReportedAndNotSkipped() throws IOException {
    fixture.appendUpTo(11, 10_500);
    ArchiveFixture restarted = restart();
    restarted.appendUpTo(12, 11_000);
    restarted.archiver.append(reply(entries(13, 13, 8 << 20), 13, 11_500), 11_500);
    disk.lose(fixture.files(".entries").get(1));

    assertThatIOException()
        .isThrownBy(() -> fixture.indexAt(11_500))
        .withMessageContaining("(up to entry 11)");
    assertThatIOException()
        .isThrownBy(() -> fixture.archive().locateLast())
        .withMessageContainingAll("entry 13", "(up to entry 11)");
    assertThat(new ArchiveVerifier(fixture.archive()).verify(_ -> {}))
        .singleElement()
        .asString()
        .contains("12..12");
  }

  @Test
  void filesOfAnotherBootstrapIdAreRefused() throws IOException {
    Path foreign = DIRECTORY.resolve("orders." + new FoundingId(1, 2));
    disk.createDirectories(foreign);
    for (Path file : fixture.files("")) {
      disk.overwrite(foreign.resolve(file.getFileName()), disk.content(file));
    }

    assertThatIOException()
        .isThrownBy(() -> Archive.find(disk, foreign))
        .withMessageContaining("has bootstrap ID " + ArchiveFixture.ID);
    disk.lose(foreign.resolve(fixture.files(".open").getFirst().getFileName()));
    assertThatIOException()
        .isThrownBy(() -> Archive.find(disk, foreign).getFirst().locate(10))
        .withMessageContaining("has bootstrap ID " + ArchiveFixture.ID);
    assertThat(Archive.isArchive(disk, Path.of("/data"))).isFalse();
    assertThatIOException()
        .isThrownBy(() -> Archive.find(disk, Path.of("/data")))
        .withMessageContaining("not an archive");
  }

  @Test
  void newerFormatIsNeitherReadNorRepaired() throws IOException {
    Path open = fixture.files(".open").getFirst();
    ByteBuffer newer = ByteBuffer.wrap(disk.content(open).clone());
    newer.order(ByteOrder.LITTLE_ENDIAN);
    newer.putInt(4, 2).putInt(84, FieldCodec.checksum(newer, 0, 84, new CRC32C()));
    disk.overwrite(open, newer.array());

    assertThatIOException().isThrownBy(fixture::archive).withMessageContaining("newer version");
    assertThatIOException().isThrownBy(this::restart).withMessageContaining("newer version");
    assertThat(disk.content(open)).isEqualTo(newer.array());
  }

  @Test
  void readerFollowsASegmentThatIsSealedMeanwhile() throws IOException {
    fixture.appendUpTo(12, 10_500);
    Archive archive = fixture.archive();
    restart().appendUpTo(14, 11_000);

    assertThat(archive.locate(12).entries().next().entries().lastIndex()).isEqualTo(12);
  }

  @Test
  void listingAndRestoringReadOnlyTheFilesThatTheyNeed() throws IOException {
    fixture.appendUpTo(12, 10_500);
    ArchiveFixture restarted = restart();
    restarted.appendUpTo(14, 11_000);
    Path backup = restarted.backUp(13, 11_000).file();
    Path open = fixture.files(".open").getFirst();
    Set<Path> read = new TreeSet<>();
    InterceptingDisk observed =
        new InterceptingDisk(disk)
            .before(InterceptingDisk.Operation.READ, call -> read.add(call.path()));
    int writes = disk.operations();

    Archive.find(observed, FOLDER);
    assertThat(read).containsExactly(open, FOLDER.resolve("MANIFEST"));

    new ArchiveFixture(observed).restoreTo(11_000);
    assertThat(read).containsExactlyInAnyOrder(open, backup, FOLDER.resolve("MANIFEST"));
    assertThat(disk.operations()).isEqualTo(writes);
  }
}
