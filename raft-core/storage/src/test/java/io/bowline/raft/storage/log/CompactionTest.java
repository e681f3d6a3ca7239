package io.bowline.raft.storage.log;

import static io.bowline.raft.storage.directory.StorageFixture.PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.SMALL_PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.resume;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static io.bowline.raft.storage.directory.StorageFixture.segment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests log compaction and restarting the log after a snapshot, including crashes (durability.md
/// rule D-i).
class CompactionTest {
  private static final int ENTRIES = 300;

  /// Creates 300 entries in about seven segments, with snapshots at 100 and 200.
  private static CrashDisk filled() throws StorageException {
    CrashDisk disk = new CrashDisk();
    try (RaftStorage storage = StorageFixture.bootstrap(disk, SMALL_PACKED)) {
      saveBallot(storage, 3);
      for (int first = 1; first <= ENTRIES; first += 10) {
        append(storage, Entries.batch(first, 3, 10, 1_400));
      }
      Snapshots.publish(snapshots(storage), 100, 20, 30);
      Snapshots.publish(snapshots(storage), 200, 20, 30);
    }
    return disk;
  }

  private static SnapshotFiles snapshots(RaftStorage storage) {
    SnapshotFiles files = storage.snapshots();
    assertThat(files).isNotNull();
    return files;
  }

  /// Returns the readable indexes, checking that they are contiguous from the start of the log.
  private static List<Long> indexes(RaftStorage storage) throws StorageException {
    List<Long> all = new ArrayList<>();
    long next = storage.log().before().index() + 1;
    for (EntryBatch batch = storage.read(next, 10_000);
        !batch.isEmpty();
        batch = storage.read(next, 10_000)) {
      assertThat(batch.firstIndex()).isEqualTo(next);
      for (; next <= batch.lastIndex(); next++) {
        all.add(next);
      }
    }
    return all;
  }

  private static void assertLogRange(RaftStorage storage, long maxFirst, long last)
      throws StorageException {
    List<Long> indexes = indexes(storage);
    assertThat(indexes.getFirst()).isLessThanOrEqualTo(maxFirst);
    assertThat(indexes.getLast()).isEqualTo(last);
    assertThat(storage.log().last()).isEqualTo(new EntryId(last, 3));
  }

  @Test
  void compactionRemovesCoveredSegmentsAndKeepsTheRest() throws Exception {
    CrashDisk disk = filled();
    long used;
    try (RaftStorage storage = resume(disk, SMALL_PACKED)) {
      used = disk.used();
      append(storage, Entries.batch(301, 3, 1, 10));
      storage.compact(100);

      assertThat(disk.files()).doesNotContain(segment(1), segment(2));
      assertThat(storage.read(1, 1_000).isEmpty()).isTrue();
      assertThat(storage.read(101, 1).firstIndex()).isEqualTo(101);
    }
    assertThat(disk.used()).isLessThan(used - 100_000);

    RaftStorage again = resume(disk.afterPowerCut(false), SMALL_PACKED);

    assertThat(again.log().before().index()).isBetween(40L, 100L);
    assertLogRange(again, 101, 301);
    append(again, Entries.batch(302, 3, 1, 10));
    assertThat(again.read(302, 1).count()).isEqualTo(1);
  }

  @Test
  void logBytesTracksRetainedEntries() throws Exception {
    long payloadBytes = ENTRIES * 1_400L;
    CrashDisk disk = new CrashDisk();
    try (RaftStorage storage = StorageFixture.bootstrap(disk, SMALL_PACKED)) {
      saveBallot(storage, 3);
      for (int first = 1; first <= ENTRIES; first += 10) {
        append(storage, Entries.batch(first, 3, 10, 1_400));
      }

      assertThat(storage.logBytes()).isBetween(payloadBytes, 2 * payloadBytes);
    }
    try (RaftStorage storage = resume(disk, SMALL_PACKED)) {
      assertThat(storage.logBytes()).isBetween(payloadBytes, 2 * payloadBytes);
      long before = storage.logBytes();
      storage.compact(100);

      assertThat(storage.logBytes()).isBetween(payloadBytes * 2 / 3, before - payloadBytes / 6);
    }
  }

  @Test
  void crashDuringCompactionKeepsEntriesAfterSnapshot() throws Exception {
    CrashDisk start = filled();
    CrashDisk uninterrupted = start.afterProcessCrash();
    compact(uninterrupted);
    int cases = 0;
    for (int cut = 0; cut < uninterrupted.operations(); cut++) {
      CrashDisk disk = start.afterProcessCrash();
      disk.cutBefore(cut);
      try {
        compact(disk);
        throw new AssertionError("expected a power cut before operation " + cut);
      } catch (CrashDisk.PowerCut _) {
        for (CrashDisk after : disk.crashStates()) {
          cases++;
          RaftStorage storage = resume(after, SMALL_PACKED);
          assertLogRange(storage, 101, Math.max(300, storage.log().last().index()));
          assertThat(resume(after.afterPowerCut(false), SMALL_PACKED).log().last())
              .isEqualTo(storage.log().last());
        }
      }
    }
    assertThat(cases).isGreaterThan(50);
  }

  private static void compact(CrashDisk disk) throws StorageException {
    try (RaftStorage storage = resume(disk, SMALL_PACKED)) {
      append(storage, Entries.batch(301, 3, 1, 10));
      storage.compact(100);
      append(storage, Entries.batch(302, 3, 1, 10));
    }
  }

  /// Fills the active segment and half of the next one, which is a recycled file.
  private static void appendToRecycledFile(RaftStorage storage, int from) throws StorageException {
    for (int first = from; first < from + 80; first += 20) {
      append(storage, Entries.batch(first, 3, 20, 1_400));
    }
  }

  @Test
  void staleBlocksInRecycledSegmentAreIgnored() throws Exception {
    CrashDisk disk = filled();
    RaftStorage storage = resume(disk, SMALL_PACKED);
    append(storage, Entries.batch(301, 3, 1, 10));
    storage.compact(100);
    long used = disk.used();
    appendToRecycledFile(storage, 302);
    assertThat(disk.used()).isLessThan(used + 80 * 1_400);

    RaftStorage again = resume(disk.afterPowerCut(false), SMALL_PACKED);

    assertThat(again.report().tornBytes()).isZero();
    assertLogRange(again, 101, 381);
  }

  /// The file that the install frees has no footer, and its only block outlasts the new log.
  @Test
  void cleanCloseInsideAnOldBlockOfARecycledFileIsNoTornTail() throws Exception {
    CrashDisk disk = new CrashDisk();
    try (RaftStorage storage = StorageFixture.bootstrap(disk, SMALL_PACKED)) {
      saveBallot(storage, 3);
      append(storage, Entries.batch(1, 3, 1, 50_000));
      Snapshots.publish(snapshots(storage), 100, 0, 30);
      storage.resetAfter(Snapshots.meta(100), failure -> assertThat(failure).isNull());
      append(storage, Entries.batch(101, 3, 1, 40_000));
      append(storage, Entries.batch(102, 3, 1, 30_000));
    }

    RaftStorage again = resume(disk, SMALL_PACKED);

    assertThat(again.report().findings()).isEmpty();
    assertLogRange(again, 101, 102);
  }

  @Test
  void crashNeverRevivesStaleBlocksOfRecycledSegment() throws Exception {
    CrashDisk start = filled();
    CrashDisk uninterrupted = start.afterProcessCrash();
    long[] acknowledged = new long[1];
    compactAndAppend(uninterrupted, acknowledged);
    Random random = new Random(1);
    for (int cut = 0; cut < uninterrupted.operations(); cut++) {
      CrashDisk disk = start.afterProcessCrash();
      disk.cutBefore(cut);
      acknowledged[0] = 300;
      try {
        compactAndAppend(disk, acknowledged);
        throw new AssertionError("expected a power cut before operation " + cut);
      } catch (CrashDisk.PowerCut _) {
        for (CrashDisk after : disk.sampleCrashStates(random, 8)) {
          RaftStorage storage = resume(after, SMALL_PACKED);
          assertThat(storage.log().last().index()).isGreaterThanOrEqualTo(acknowledged[0]);
          assertLogRange(storage, 101, storage.log().last().index());
        }
      }
    }
  }

  private static void compactAndAppend(CrashDisk disk, long[] acknowledged)
      throws StorageException {
    RaftStorage storage = resume(disk, SMALL_PACKED);
    append(storage, Entries.batch(301, 3, 1, 10));
    storage.compact(100);
    for (int first = 302; first < 382; first += 8) {
      append(storage, Entries.batch(first, 3, 8, 1_400));
      acknowledged[0] = first + 7L;
    }
  }

  /// Simulates a power cut after a leader's snapshot was published but before the log was reset.
  @Test
  void logThatEndsBeforeTheSnapshotIsResetEvenIfRecoveryCrashes() throws Exception {
    CrashDisk start = filled();
    try (RaftStorage storage = resume(start, SMALL_PACKED)) {
      Snapshots.publish(snapshots(storage), 500, 20, 30);
    }
    CrashDisk uninterrupted = start.afterProcessCrash();
    resume(uninterrupted, SMALL_PACKED);
    int cases = 0;
    for (int cut = 0; cut <= uninterrupted.operations(); cut++) {
      CrashDisk disk = start.afterProcessCrash();
      disk.cutBefore(cut);
      try {
        resume(disk, SMALL_PACKED);
      } catch (CrashDisk.PowerCut _) {
        assertThat(cut).isLessThan(uninterrupted.operations());
      }
      for (CrashDisk after : disk.crashStates()) {
        cases++;
        RaftStorage storage = resume(after, SMALL_PACKED);
        assertThat(storage.log().last()).isEqualTo(new EntryId(500, 3));
        assertThat(indexes(storage)).isEmpty();
        append(storage, Entries.batch(501, 3, 1, 10));
        RaftStorage again = resume(after.afterPowerCut(false), SMALL_PACKED);
        assertThat(indexes(again)).containsExactly(501L);
      }
    }
    assertThat(cases).isGreaterThan(50);
  }

  @Test
  void aLogWithAnotherTermAtTheSnapshotsIndexIsDropped() throws Exception {
    CrashDisk disk = new CrashDisk();
    try (RaftStorage storage = StorageFixture.bootstrap(disk, SMALL_PACKED)) {
      saveBallot(storage, 3);
      append(storage, Entries.batch(1, 2, 20, 10));
      Snapshots.publish(snapshots(storage), 10, 20, 30);
    }

    assertThat(resume(disk, SMALL_PACKED).log().last()).isEqualTo(new EntryId(10, 3));
  }

  /// One segment file ends at index 50, and the next starts by overwriting entries 41 to 50. Those
  /// entries must be recovered after compaction has deleted the first file.
  @Test
  void recoversEntriesThatOverwroteTheEndOfASegmentSinceCompacted() throws Exception {
    CrashDisk disk = new CrashDisk();
    try (RaftStorage storage = StorageFixture.bootstrap(disk, SMALL_PACKED)) {
      saveBallot(storage, 3);
      append(storage, Entries.batch(1, 1, 50, 1_000));
      append(storage, Entries.batch(41, 3, 15, 1_000));
      append(storage, Entries.batch(56, 3, 60, 1_000));
      Snapshots.publish(snapshots(storage), 55, 20, 30);
      storage.compact(54);
      assertThat(disk.files()).doesNotContain(segment(1));
      assertThat(storage.read(41, 1).firstIndex()).isEqualTo(41);
    }

    RaftStorage again = resume(disk, SMALL_PACKED);

    assertThat(again.log().before()).isEqualTo(new EntryId(40, 1));
    assertLogRange(again, 41, 115);
  }

  /// No later write proves that the overwrite is durable, so recovery has to copy it.
  @Test
  void recoversFinalOverwriteOfCompactedSegmentAfterCrash() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = StorageFixture.bootstrap(disk, SMALL_PACKED);
    saveBallot(storage, 3);
    append(storage, Entries.batch(1, 1, 50, 1_000));
    append(storage, Entries.batch(41, 3, 15, 1_000));
    Snapshots.publish(snapshots(storage), 55, 20, 30);
    storage.compact(54);
    assertThat(disk.files()).doesNotContain(segment(1));

    for (int start = 0; start < 3; start++) {
      disk = disk.afterProcessCrash();
      RaftStorage again = resume(disk, SMALL_PACKED);

      assertThat(again.log().before()).isEqualTo(new EntryId(40, 1));
      assertLogRange(again, 41, 55);
    }
  }

  @Test
  void missingSegmentIsToleratedOnlyIfSnapshotCoversIt() throws Exception {
    CrashDisk disk = filled();
    disk.lose(segment(2));
    assertLogRange(resume(disk.copy(), SMALL_PACKED), 201, 300);

    disk.lose(segment(6));
    assertThatThrownBy(() -> resume(disk, SMALL_PACKED))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("the file is missing");
  }

  @Test
  void snapshotWithAHigherTermThanTheStoredTermPreventsStart() throws Exception {
    CrashDisk disk = new CrashDisk();
    try (RaftStorage storage = StorageFixture.bootstrap(disk, SMALL_PACKED)) {
      saveBallot(storage, 2);
      Snapshots.publish(snapshots(storage), 10, 20, 30);
    }

    assertThatThrownBy(() -> resume(disk, SMALL_PACKED))
        .hasMessageContaining("the latest term and vote were lost");
  }

  /// Corrupts only a segment's footer. Startup must fail at first, and must skip the segment once a
  /// snapshot covers its entries (durability.md rule D-i).
  @Test
  void corruptFooterIsToleratedIfSnapshotCoversSegment() throws Exception {
    CrashDisk corrupt = new CrashDisk();
    try (RaftStorage first = StorageFixture.bootstrap(corrupt, PACKED)) {
      StorageFixture.saveBallot(first, 3);
      StorageFixture.append(first, Entries.batch(1, 3, 5, 10));
      StorageFixture.idle(first);
    }
    // Restarting writes the segment's footer, which follows three 512-byte parts: the header, the
    // entries and an empty block.
    StorageFixture.resume(corrupt).close();
    LogBlockCorruptor.flip(corrupt, StorageFixture.segment(1), 3 * 512 + 30);
    assertThatThrownBy(() -> StorageFixture.resume(corrupt)).hasMessageContaining("no footer");

    Snapshots.publish(Snapshots.on(corrupt), 5, 0, 1);

    assertThat(StorageFixture.resume(corrupt).log().before()).isEqualTo(new EntryId(5, 3));
  }

  @Test
  void compactionDropsTermsAndMembershipsFromMemory() throws Exception {
    try (RaftStorage storage = StorageFixture.bootstrap(new CrashDisk(), SMALL_PACKED)) {
      saveBallot(storage, 30);
      for (int term = 1; term <= 30; term++) {
        append(storage, Entries.membership(10 * term - 9, term, StorageFixture.INITIAL));
        append(storage, Entries.batch(10 * term - 8, term, 9, 1_400));
      }

      storage.compact(200);

      long base = storage.compactedIndex();
      assertThat(base).isBetween(100L, 200L);
      assertThat(storage)
          .extracting("log", InstanceOfAssertFactories.type(SegmentedLog.class))
          .extracting(SegmentedLog::shape)
          .satisfies(shape -> {
            assertThat(shape.runs()).allMatch(run -> run.first() > base);
            assertThat(shape.memberships()).hasSize((int) (300 - base) / 10);
          });
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {15, 16, 31, 32})
  void segmentAndBlockNumbersCrossAPowerOfTwo(int bits) throws Exception {
    long number = (1L << bits) - 2;
    CrashDisk disk = new CrashDisk();
    RaftStorage created = StorageFixture.bootstrap(disk, SMALL_PACKED);
    saveBallot(created, 3);
    Snapshots.publish(snapshots(created), 100, 20, 30);
    EntryId base = snapshots(created).kept().getFirst();
    created.close();
    Identity owner = created.identity();
    SegmentHeader aged =
        new SegmentHeader(
            owner.cluster(),
            owner.group(),
            owner.node(),
            owner.incarnation(),
            number,
            SMALL_PACKED.blockAlignment(),
            1,
            number,
            101,
            base);
    disk.rename(segment(1), segment(number));
    try (DiskFile file = disk.open(segment(number))) {
      file.write(aged.encode(), 0);
    }

    try (RaftStorage storage = resume(disk, SMALL_PACKED)) {
      for (int first = 101; first <= ENTRIES; first += 10) {
        append(storage, Entries.batch(first, 3, 10, 1_400));
      }
      Snapshots.publish(snapshots(storage), 200, 20, 30);
      storage.compact(200);
    }

    assertThat(disk.files()).doesNotContain(segment(number)).contains(segment(number + 3));
    try (RaftStorage storage = resume(disk, SMALL_PACKED)) {
      assertLogRange(storage, 201, ENTRIES);
    }
  }
}
