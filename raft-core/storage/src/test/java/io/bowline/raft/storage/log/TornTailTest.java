package io.bowline.raft.storage.log;

import static io.bowline.raft.storage.directory.StorageFixture.PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.SMALL_PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.bootstrap;
import static io.bowline.raft.storage.directory.StorageFixture.recovered;
import static io.bowline.raft.storage.directory.StorageFixture.resume;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static io.bowline.raft.storage.directory.StorageFixture.segment;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.directory.Entries;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests that recovery drops an incomplete last write instead of reporting corruption
/// (durability.md rule D-b).
class TornTailTest {
  /// Writes three blocks. The last has one entry and records the first two as durable.
  private static CrashDisk threeBlocks(int lastBytes) throws StorageException {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 2, 30));
    append(storage, Entries.batch(3, 1, 1, 30));
    append(storage, Entries.batch(4, 1, 1, lastBytes));
    return disk.afterPowerCut(false);
  }

  private static void assertTheTailWasDropped(CrashDisk disk) throws StorageException {
    RaftStorage storage = resume(disk);
    assertThat(recovered(storage)).containsExactly("1@1:30", "2@1:30", "3@1:30");
    append(storage, Entries.batch(4, 1, 1, 77));
    CrashDisk again = disk.afterPowerCut(false);
    assertThat(recovered(resume(again))).containsExactly("1@1:30", "2@1:30", "3@1:30", "4@1:77");
  }

  @Test
  void theLastBlockCutAtAnyByteIsDropped() throws Exception {
    CrashDisk intact = threeBlocks(450);
    BlockHeader last = LogBlockCorruptor.of(intact, 1).get(2);
    for (long cut = last.offset(); cut < last.end(); cut++) {
      CrashDisk disk = intact.copy();
      LogBlockCorruptor.zero(disk, segment(1), cut, last.end());
      assertTheTailWasDropped(disk);
    }
  }

  @Test
  void lastBlockOfTruncatedFileIsDropped() throws Exception {
    CrashDisk intact = threeBlocks(450);
    BlockHeader last = LogBlockCorruptor.of(intact, 1).get(2);
    for (long cut = last.offset(); cut < last.end(); cut++) {
      CrashDisk disk = intact.copy();
      disk.overwrite(segment(1), Arrays.copyOf(disk.content(segment(1)), (int) cut));
      assertTheTailWasDropped(disk);
    }
  }

  @Test
  void blockWithIntactHeaderAndPartialPayloadIsDropped() throws Exception {
    CrashDisk disk = threeBlocks(4000);
    BlockHeader last = LogBlockCorruptor.of(disk, 1).get(2);
    LogBlockCorruptor.zero(disk, segment(1), last.offset() + 2048, last.end());

    RecoveryReport report = resume(disk.copy()).report();
    long blockBytes = last.end() - last.offset();
    assertThat(report.tornBytes()).isEqualTo(blockBytes);
    assertThat(report.findings().getFirst())
        .contains("torn tail of " + blockBytes + " bytes from byte " + last.offset());
    assertTheTailWasDropped(disk);
  }

  @Test
  void lastBlockWithInvalidLengthIsDropped() throws Exception {
    for (int length : List.of(Integer.MAX_VALUE, -1, Integer.MIN_VALUE, 1 << 20)) {
      CrashDisk disk = threeBlocks(100);
      BlockHeader last = LogBlockCorruptor.of(disk, 1).get(2);
      LogBlockCorruptor.replace(disk, 1, withLength(last, length));
      assertTheTailWasDropped(disk);
    }
  }

  private static BlockHeader withLength(BlockHeader block, int byteLength) {
    return new BlockHeader(
        block.kind(),
        block.epoch(),
        block.offset(),
        block.number(),
        block.durableBlock(),
        block.previousBlockFirstIndex(),
        block.previous(),
        block.first(),
        block.last(),
        block.count(),
        byteLength,
        block.commit(),
        block.headersCrc());
  }

  @Test
  void trailingZerosAreNotATornTail() throws Exception {
    CrashDisk disk = threeBlocks(30);
    byte[] bytes = disk.content(segment(1));
    disk.overwrite(segment(1), Arrays.copyOf(bytes, bytes.length + (1 << 20)));

    RaftStorage storage = resume(disk);

    assertThat(recovered(storage)).hasSize(4);
    assertThat(storage.report().tornBytes()).isZero();
  }

  @Test
  void trailingBlocksLeftFromAnEarlierUseOfTheFileAreIgnored() throws Exception {
    CrashDisk disk = threeBlocks(30);
    BlockHeader last = LogBlockCorruptor.of(disk, 1).get(2);
    byte[] bytes = disk.content(segment(1)).clone();
    byte[] header = Arrays.copyOfRange(bytes, (int) last.offset(), (int) last.offset() + 512);
    int at = (int) last.offset() + 512;
    System.arraycopy(header, 0, bytes, at, 512);
    disk.overwrite(segment(1), bytes);
    BlockHeader old =
        new BlockHeader(
            BlockHeader.Kind.APPEND,
            99,
            at,
            7,
            6,
            4,
            new EntryId(4, 1),
            5,
            new EntryId(5, 1),
            1,
            last.byteLength(),
            4,
            last.headersCrc());
    LogBlockCorruptor.replace(disk, 1, old);

    assertThat(recovered(resume(disk))).hasSize(4);
  }

  @Test
  void lostLastSegmentIsToleratedIfNotKnownDurable() throws Exception {
    CrashDisk disk = threeBlocks(30);
    RaftStorage storage = resume(disk);
    assertThat(storage.log().last().index()).isEqualTo(4);
    CrashDisk cut = disk.afterPowerCut(false);
    cut.lose(segment(2));

    // An earlier recovery moved entry 4 into the segment file that is now lost. Nothing else
    // records that this file existed, so only entries 1 to 3 are expected (durability.md rule D-h).
    assertThat(recovered(resume(cut))).startsWith("1@1:30", "2@1:30", "3@1:30");
  }

  @Test
  void anOverwrittenSuffixStaysGone() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 8, 30));
    saveBallot(storage, 2);
    append(storage, Entries.batch(3, 2, 1, 40));

    CrashDisk cut = disk.afterPowerCut(false);
    assertThat(recovered(resume(cut))).containsExactly("1@1:30", "2@1:30", "3@2:40");
    CrashDisk again = cut.afterPowerCut(false);
    assertThat(recovered(resume(again))).containsExactly("1@1:30", "2@1:30", "3@2:40");
  }

  @Test
  void overwriteThatShortensLogIsNotCorruption() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 3);
    append(storage, Entries.batch(1, 1, 50, 30));
    append(storage, Entries.batch(51, 1, 50, 30));
    append(storage, Entries.batch(101, 1, 50, 30));
    append(storage, Entries.batch(2, 3, 1, 30));

    assertThat(recovered(resume(disk.afterPowerCut(false)))).containsExactly("1@1:30", "2@3:30");
  }

  @Test
  void entriesRecoveredAfterKillSurvivePowerCut() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 1, 30));
    disk.cutBefore(disk.operations() + 1); // Cut the power after the next write, before its fsync.
    try {
      append(storage, Entries.batch(2, 1, 1, 30));
    } catch (CrashDisk.PowerCut _) {
      CrashDisk killed = disk.afterProcessCrash();
      RaftStorage restarted = resume(killed);
      assertThat(recovered(restarted)).containsExactly("1@1:30", "2@1:30");

      CrashDisk cut = killed.afterPowerCut(false);
      assertThat(recovered(resume(cut))).containsExactly("1@1:30", "2@1:30");
      return;
    }
    throw new AssertionError("expected the append to crash");
  }

  @Test
  void recoversWhenTheLastSegmentIsSealedButTheNextFileIsMissing() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, SMALL_PACKED);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 60, 1000));
    append(storage, Entries.batch(61, 1, 10, 1000));
    CrashDisk cut = disk.afterPowerCut(false);
    assertThat(cut.files()).contains(segment(2));
    cut.lose(segment(2));

    CrashDisk killed = cut.afterPowerCut(false);
    assertThat(recovered(resume(killed, SMALL_PACKED))).hasSize(60);
    assertThat(recovered(resume(killed.afterPowerCut(false), SMALL_PACKED))).hasSize(60);
  }

  @Test
  void numbersOfDroppedBlocksAreNotUsedAgain() throws Exception {
    CrashDisk disk = threeBlocks(30);
    BlockHeader last = LogBlockCorruptor.of(disk, 1).get(2);
    LogBlockCorruptor.flip(disk, segment(1), last.end() - 1);

    RaftStorage storage = resume(disk);
    append(storage, Entries.batch(4, 1, 1, 30));

    assertThat(LogBlockCorruptor.of(disk, 2).getFirst().number()).isEqualTo(last.number() + 1);
    assertThat(LogBlockCorruptor.of(disk, 2).getFirst().durableBlock())
        .isEqualTo(last.number() - 1);
  }
}
