package io.bowline.raft.storage.log;

import static io.bowline.raft.storage.directory.StorageFixture.PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.SMALL_PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.bootstrap;
import static io.bowline.raft.storage.directory.StorageFixture.idle;
import static io.bowline.raft.storage.directory.StorageFixture.recovered;
import static io.bowline.raft.storage.directory.StorageFixture.resume;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static io.bowline.raft.storage.directory.StorageFixture.segment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Tests corruption of durable data (durability.md rules D-a, D-g). The node must refuse to start,
/// report the location, indexes and remedy, and change nothing.
class DamagedLogTest {
  private static final String RUNBOOK = "Ways out: docs/operations/damaged-log.md";

  /// Writes five blocks to an unsealed segment, with entries 1 to 4, entry 5, an overwrite of 3 to
  /// 4, entries 5 to 7, and entry 8.
  private static CrashDisk fiveBlocks() throws StorageException {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 2);
    append(storage, Entries.batch(1, 1, 4, 300));
    append(storage, 2, Entries.batch(5, 1, 1, 300));
    append(storage, 2, Entries.batch(3, 2, 2, 300));
    append(storage, 2, Entries.batch(5, 2, 3, 300));
    append(storage, 4, Entries.batch(8, 2, 1, 300));
    return disk.afterPowerCut(false);
  }

  /// Three segments, the first two sealed.
  private static CrashDisk threeSegments() throws StorageException {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, SMALL_PACKED);
    saveBallot(storage, 1);
    for (int i = 0; i < 15; i++) {
      append(storage, i * 10L, Entries.batch(1 + 10L * i, 1, 10, 1000));
    }
    CrashDisk cut = disk.afterPowerCut(false);
    assertThat(cut.files()).contains(segment(3)).doesNotContain(segment(4));
    return cut;
  }

  private static void assertRefused(CrashDisk disk, String... parts) {
    int before = disk.operations();
    assertThatThrownBy(() -> resume(disk))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(RUNBOOK)
        .message()
        .contains(parts);
    assertThat(disk.operations()).as("mutating disk operations").isEqualTo(before);
  }

  @Test
  void tornBlockKnownToBeDurablePreventsStart() throws Exception {
    CrashDisk disk = fiveBlocks();
    BlockHeader fourth = LogBlockCorruptor.of(disk, 1).get(3);
    LogBlockCorruptor.zero(disk, segment(1), fourth.offset() + 512, fourth.end());

    assertRefused(
        disk,
        segment(1).toString(),
        "index 6 is faulty",
        "index 7 is faulty",
        "up to 4 are proven");
  }

  @Test
  void payloadBitFlipIsReportedForThatIndex() throws Exception {
    CrashDisk disk = fiveBlocks();
    BlockHeader fourth = LogBlockCorruptor.of(disk, 1).get(3);
    long secondFrame = fourth.offset() + BlockHeader.HEADER_BYTES + 340;
    LogBlockCorruptor.flip(disk, segment(1), secondFrame + 40 + 7);

    assertRefused(
        disk, "the payload of 6@2 gives CRC32C 0x", "at byte " + secondFrame, "index 6 is faulty");
  }

  @Test
  void payloadBitFlipInSealedSegmentPreventsStart() throws Exception {
    CrashDisk disk = threeSegments();
    BlockHeader second = LogBlockCorruptor.of(disk, 1).get(1);
    LogBlockCorruptor.flip(disk, segment(1), second.offset() + BlockHeader.HEADER_BYTES + 40);

    assertRefused(disk, segment(1).toString(), "the payload of 11@1", "index 11 is faulty");
  }

  @Test
  void corruptBlockHeaderIsReportedForAllItsIndexes() throws Exception {
    CrashDisk disk = threeSegments();
    BlockHeader second = LogBlockCorruptor.of(disk, 1).get(1);
    LogBlockCorruptor.flip(disk, segment(1), second.offset() + 30);

    assertRefused(
        disk, "block 2 cannot be read at byte " + second.offset(), "indexes 11 to 20 are faulty");
  }

  @Test
  void bitFlipInAnyByteOfDurableBlockIsDetected() throws Exception {
    CrashDisk intact = fiveBlocks();
    BlockHeader third = LogBlockCorruptor.of(intact, 1).get(2);
    for (long at = third.offset(); at < third.end(); at++) {
      CrashDisk disk = intact.copy();
      LogBlockCorruptor.flip(disk, segment(1), at);
      assertRefused(disk, segment(1).toString());
    }
  }

  @Test
  void hugeLengthInDurableBlockPreventsStart() throws Exception {
    CrashDisk disk = fiveBlocks();
    BlockHeader third = LogBlockCorruptor.of(disk, 1).get(2);
    BlockHeader huge =
        new BlockHeader(
            third.kind(),
            third.epoch(),
            third.offset(),
            third.number(),
            third.durableBlock(),
            third.previousBlockFirstIndex(),
            third.previous(),
            third.first(),
            third.last(),
            third.count(),
            Integer.MAX_VALUE,
            third.commit(),
            third.headersCrc());
    LogBlockCorruptor.replace(disk, 1, huge);

    assertRefused(disk, "the file ends", "indexes 3 to 4 are faulty");
  }

  @Test
  void zeroedPageInMiddleOfLogPreventsStart() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 1);
    for (int i = 0; i < 30; i++) {
      append(storage, 5, Entries.batch(1 + i, 1, 1, 300));
    }
    CrashDisk cut = disk.afterPowerCut(false);
    LogBlockCorruptor.zero(cut, segment(1), 8192, 12288);

    // The eight lost blocks could have replaced any uncommitted entry, so no index above the
    // commit index can be trusted (durability.md rule D-g).
    assertRefused(cut, "blocks 16 to 23 cannot be read at byte 8192", "indexes 6 to 23 are faulty");
  }

  @Test
  void missingSealedSegmentPreventsStart() throws Exception {
    CrashDisk disk = threeSegments();
    disk.lose(segment(2));
    assertRefused(disk, segment(2).toString(), "the file is missing", "are faulty");

    CrashDisk first = threeSegments();
    first.lose(segment(1));
    assertRefused(first, segment(1).toString(), "the file is missing", "indexes 1 to ");
  }

  @Test
  void missingDurableLastSegmentPreventsStart() throws Exception {
    CrashDisk disk = new CrashDisk();
    try (RaftStorage storage = bootstrap(disk, SMALL_PACKED)) {
      saveBallot(storage, 1);
      append(storage, Entries.batch(1, 1, 60, 1000));
      append(storage, 60, Entries.batch(61, 1, 10, 1000));
    }
    disk.lose(segment(2));

    assertRefused(disk, "block 2 cannot be read", "indexes from 1 on are faulty");
  }

  @Test
  void emptyLogDirectoryPreventsStart() throws Exception {
    CrashDisk disk = new CrashDisk();
    bootstrap(disk, PACKED).close();
    disk.lose(segment(1));

    assertRefused(disk, "there is no segment");
  }

  @Test
  void swappedSegmentsAreRejected() throws Exception {
    CrashDisk disk = threeSegments();
    byte[] first = disk.content(segment(1));
    disk.overwrite(segment(1), disk.content(segment(2)));
    disk.overwrite(segment(2), first);

    assertRefused(disk, segment(1) + " holds segment 2", "exchanged");
  }

  @Test
  void aSegmentOfAnotherClusterOrIncarnationIsRefused() throws Exception {
    CrashDisk other = new CrashDisk();
    SplittableRandom random = new SplittableRandom(9);
    StorageFixture.on(other, PACKED)
        .bootstrap(
            ClusterId.of("c2"),
            StorageFixture.GROUP,
            StorageFixture.NODE,
            StorageFixture.INITIAL,
            random)
        .close();
    CrashDisk disk = fiveBlocks();
    disk.overwrite(segment(1), other.content(segment(1)));
    assertThatThrownBy(() -> resume(disk)).hasMessageContaining("belongs to cluster 'c2'");

    CrashDisk sameNames = new CrashDisk();
    StorageFixture.on(sameNames, PACKED)
        .bootstrap(
            StorageFixture.CLUSTER,
            StorageFixture.GROUP,
            StorageFixture.NODE,
            StorageFixture.INITIAL,
            random)
        .close();
    disk.overwrite(segment(1), sameNames.content(segment(1)));
    assertRefused(disk, "belongs to incarnation");
  }

  @Test
  void corruptTermAndVoteRecordIsReadFromTheMirrorFile() throws Exception {
    for (Path file : List.of(StorageFixture.BALLOT, StorageFixture.BALLOT_COPY)) {
      for (int slot = 0; slot < 2; slot++) {
        CrashDisk disk = fiveBlocks();
        LogBlockCorruptor.flip(disk, file, slot * 4096L + 41);

        RaftStorage storage = resume(disk);

        assertThat(storage.ballot().term()).isEqualTo(2);
        assertThat(recovered(storage)).hasSize(8);
      }
    }
  }

  @Test
  void termAndVoteRecordCorruptInBothFilesPreventsStart() throws Exception {
    for (int slot = 0; slot < 2; slot++) {
      CrashDisk disk = fiveBlocks();
      LogBlockCorruptor.flip(disk, StorageFixture.BALLOT, slot * 4096L + 41);
      LogBlockCorruptor.flip(disk, StorageFixture.BALLOT_COPY, slot * 4096L + 41);

      assertRefused(disk, "slot " + slot + " at byte " + slot * 4096, "fenced");
    }
  }

  @Test
  void missingTermAndVoteFilesPreventStart() throws Exception {
    CrashDisk disk = fiveBlocks();
    disk.lose(StorageFixture.BALLOT);
    disk.lose(StorageFixture.BALLOT_COPY);

    assertRefused(disk, "fenced");
  }

  @Test
  void missingTermAndVoteFileIsRecreatedFromCopy() throws Exception {
    for (Path file : List.of(StorageFixture.BALLOT, StorageFixture.BALLOT_COPY)) {
      CrashDisk disk = fiveBlocks();
      disk.lose(file);

      assertThat(resume(disk).ballot().term()).isEqualTo(2);

      CrashDisk cut = disk.afterPowerCut(false);
      cut.lose(
          file.equals(StorageFixture.BALLOT) ? StorageFixture.BALLOT_COPY : StorageFixture.BALLOT);
      assertThat(resume(cut).ballot().term()).isEqualTo(2);
    }
  }

  @Test
  void storedTermBelowLogTermPreventsStart() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 1);
    byte[] older = disk.content(StorageFixture.BALLOT).clone();
    saveBallot(storage, 7);
    append(storage, Entries.batch(1, 7, 1, 30));
    CrashDisk cut = disk.afterPowerCut(false);
    cut.overwrite(StorageFixture.BALLOT, older);
    cut.overwrite(StorageFixture.BALLOT_COPY, older);

    assertRefused(cut, "holds an entry of term 7, but the stored term is 1", "fenced");
  }

  @Test
  void corruptIdentityPreventsStart() throws Exception {
    CrashDisk intact = fiveBlocks();
    Path identity = StorageFixture.IDENTITY;
    int length = intact.content(identity).length;
    for (int at = 0; at < length; at++) {
      CrashDisk disk = intact.copy();
      LogBlockCorruptor.flip(disk, identity, at);
      assertRefused(disk, identity.toString());
      disk.overwrite(identity, Arrays.copyOf(intact.content(identity), at));
      assertRefused(disk, identity.toString());
    }
  }

  @Test
  void bootstrapRefusesLogWithoutIdentity() throws Exception {
    CrashDisk disk = fiveBlocks();
    disk.lose(StorageFixture.IDENTITY);

    assertThatThrownBy(() -> bootstrap(disk, PACKED)).hasMessageContaining("no identity");
    assertThatThrownBy(() -> resume(disk)).hasMessageContaining("holds no storage");
  }

  @Test
  void corruptOverwriteBlockDoesNotReviveOldEntries() throws Exception {
    CrashDisk disk = fiveBlocks();
    BlockHeader overwriting = LogBlockCorruptor.of(disk, 1).get(2);
    LogBlockCorruptor.flip(disk, segment(1), overwriting.offset() + 9);

    // The older versions of entries 3 and 4 are still readable, but must not be trusted.
    assertRefused(disk, "block 3 cannot be read", "indexes 3 to 4 are faulty");
  }

  @Test
  void corruptLastEntryIsDetectedOnceTheIdleLogHasRecordedItAsDurable() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 1, 30));
    CrashDisk before = disk.afterPowerCut(false);
    LogBlockCorruptor.flip(
        before, segment(1), LogBlockCorruptor.of(before, 1).getFirst().end() - 1);
    assertThat(recovered(resume(before)))
        // The corrupt entry is dropped, because it looks like an interrupted write (durability.md
        // rule D-c).
        .isEmpty();

    idle(storage);
    int operations = disk.operations();
    idle(storage);
    assertThat(disk.operations()).as("no second sync block is written").isEqualTo(operations);
    CrashDisk after = disk.afterPowerCut(false);
    LogBlockCorruptor.flip(after, segment(1), LogBlockCorruptor.of(after, 1).getFirst().end() - 1);
    assertRefused(after, "index 1 is faulty");
  }

  @Test
  void corruptHeaderOfLastSegmentWithDurableBlocksPreventsStart() throws Exception {
    CrashDisk disk = fiveBlocks();
    LogBlockCorruptor.flip(disk, segment(1), 100);

    assertRefused(disk, "up to 4 are proven");
  }

  @Test
  void corruptFooterOfSealedSegmentPreventsStart() throws Exception {
    CrashDisk disk = threeSegments();
    BlockHeader last = LogBlockCorruptor.of(disk, 1).getLast();
    LogBlockCorruptor.flip(disk, segment(1), Segment.align(last.end(), 512) + 8);

    assertRefused(disk, segment(1).toString(), "no footer is readable");
  }

  @Test
  void corruptHeaderOfSealedSegmentPreventsStart() throws Exception {
    CrashDisk disk = threeSegments();
    LogBlockCorruptor.flip(disk, segment(2), 100);

    assertRefused(disk, segment(2).toString(), "its header is unreadable");
  }
}
