package io.bowline.raft.storage.group;

import static io.bowline.raft.storage.directory.StorageFixture.BALLOT;
import static io.bowline.raft.storage.directory.StorageFixture.BALLOT_COPY;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.OTHER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how the term and vote file and its mirror are reconciled, verified and repaired.
class TermVoteFileTest {
  private static final List<Path> FILES = List.of(BALLOT, BALLOT_COPY);
  private static final Ballot VOTE = new Ballot(9, OTHER);

  private final CrashDisk disk = new CrashDisk();
  private final Identity identity;

  TermVoteFileTest() throws StorageException {
    try (RaftStorage storage = StorageFixture.bootstrap(disk)) {
      identity = storage.identity();
    }
  }

  private TermVoteFile.Slots slots(CrashDisk on) throws IOException {
    return TermVoteFile.readSlots(on, DIRECTORY, identity);
  }

  private TermVoteFile open() throws IOException {
    return TermVoteFile.open(disk, DIRECTORY, slots(disk));
  }

  private void replaceSlot(Path file, TermVoteSlot slot) throws IOException {
    writeInPlace(file, slot.slotIndex(), slot.encode());
  }

  private void corruptSlot(Path file, int slotIndex) throws IOException {
    writeInPlace(file, slotIndex, ByteBuffer.allocate(TermVoteSlot.BLOCK_BYTES));
  }

  /// Unlike [CrashDisk#overwrite], also changes what open descriptors read.
  private void writeInPlace(Path path, int slotIndex, ByteBuffer bytes) throws IOException {
    try (DiskFile file = disk.open(path)) {
      file.write(bytes, (long) slotIndex * TermVoteSlot.BLOCK_BYTES);
      file.force();
    }
  }

  /// A disk that loses a write leaves an intact but outdated record in one of the files.
  @ParameterizedTest
  @CsvSource({"0, 0", "0, 1", "1, 0", "1, 1"})
  void newerVoteWinsIfOneFileMissedTheLastSave(int staleFile, int earlierSaves) throws IOException {
    try (TermVoteFile file = open()) {
      for (int i = 0; i < earlierSaves; i++) {
        file.saveBlocking(new Ballot(8, null), LogRecoveryHints.NONE);
      }
      byte[] stale = disk.content(FILES.get(staleFile)).clone();
      file.saveBlocking(VOTE, LogRecoveryHints.NONE);
      disk.overwrite(FILES.get(staleFile), stale);
    }

    try (RaftStorage storage = StorageFixture.resume(disk)) {
      assertThat(storage.ballot()).isEqualTo(VOTE);
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "0, 1", "1, 0", "1, 1"})
  void repairDurablyRewritesOnlyTheCorruptSlot(int corruptFile, int slotIndex) throws IOException {
    Path intact = FILES.get(1 - corruptFile);
    try (TermVoteFile file = open()) {
      file.saveBlocking(VOTE, LogRecoveryHints.NONE);
      TermVoteSlot newest = slots(disk).newest();
      StoredFile check = file.storedFiles().get(corruptFile);
      corruptSlot(check.path(), slotIndex);
      assertThatThrownBy(() -> check.verify(0))
          .isInstanceOf(CorruptFileException.class)
          .hasMessageContaining("slot " + slotIndex);
      byte[] before = disk.content(intact).clone();

      check.repair();
      file.repairCorruptSlots();

      assertThat(check.verify(0)).isEqualTo(new StoredFile.Verified(8192, true));
      assertThat(disk.content(intact)).isEqualTo(before);
      CrashDisk repairedOnly = disk.afterPowerCut(false);
      repairedOnly.lose(intact);
      assertThat(slots(repairedOnly).newest()).isEqualTo(newest);
      int operations = disk.operations();
      file.repairCorruptSlots();
      assertThat(disk.operations()).as("writes of a second repair").isEqualTo(operations);
    }
  }

  /// Opens the storage, votes, and appends a block that no slot records yet.
  private RaftStorage withUnsavedLogEnd(InterceptingDisk on) throws StorageException {
    RaftStorage storage =
        StorageFixture.on(on)
            .resume(identity.cluster(), identity.group(), identity.node(), new SplittableRandom(1));
    assertThat(StorageFixture.trySaveBallot(storage, VOTE)).isNull();
    StorageFixture.append(storage, Entries.batch(1, 1, 1, 10));
    return storage;
  }

  private static void saveLogEnd(RaftStorage storage) {
    List<IOException> results = new ArrayList<>();
    storage.saveLogEnd(results::add);
    assertThat(results).containsExactly((IOException) null);
  }

  /// Saves, and checks that the vote would survive if any one of the writes were torn.
  private void assertSaveSurvivesTears(RaftStorage storage, InterceptingDisk on)
      throws IOException {
    List<CrashDisk> crashes = new ArrayList<>();
    on.before(
        Operation.WRITE,
        call -> {
          CrashDisk torn = disk.afterPowerCut(true);
          byte[] bytes = torn.content(call.path()).clone();
          int end = (int) call.end();
          Arrays.fill(bytes, end - TermVoteSlot.BLOCK_BYTES, end, (byte) 0);
          torn.overwrite(call.path(), bytes);
          crashes.add(torn);
        });
    saveLogEnd(storage);

    for (CrashDisk crashed : crashes) {
      assertThat(slots(crashed).newest().ballot()).isEqualTo(VOTE);
    }
    assertThat(crashes).as("one repair and two slots").hasSize(3);
    assertThat(storage.hasUnsavedLogEnd()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "0, 1", "1, 0", "1, 1"})
  void tornSaveKeepsTheVoteWhileASlotIsReportedCorrupt(int corruptFile, int slotIndex)
      throws IOException {
    InterceptingDisk on = new InterceptingDisk(disk);
    RaftStorage storage = withUnsavedLogEnd(on);
    corruptSlot(FILES.get(corruptFile), slotIndex);
    for (StoredFile check : storage.storedFiles()) {
      if (check.path().equals(FILES.get(corruptFile))) {
        check.repair();
      }
    }

    assertSaveSurvivesTears(storage, on);
  }

  @Test
  void tornSaveKeepsTheVoteAfterTheMirrorLackedSpace() throws IOException {
    InterceptingDisk on = new InterceptingDisk(disk);
    RaftStorage storage = withUnsavedLogEnd(on);
    AtomicBoolean isFull = new AtomicBoolean(true);
    on.before(
        Operation.WRITE,
        call -> {
          if (isFull.get() && call.path().equals(BALLOT_COPY)) {
            corruptSlot(BALLOT_COPY, (int) call.end() / TermVoteSlot.BLOCK_BYTES - 1);
            throw StorageException.full("no space");
          }
        });
    saveLogEnd(storage);
    saveLogEnd(storage); // The repair lacks space too.
    assertThat(storage.hasUnsavedLogEnd()).isTrue();
    isFull.set(false);

    assertSaveSurvivesTears(storage, on);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void intactSlotOfAnotherClusterOrReplicaIsRefused(boolean otherCluster) throws IOException {
    ClusterId cluster = otherCluster ? ClusterId.of("other") : identity.cluster();
    Incarnation owner = otherCluster ? identity.incarnation() : OTHER.incarnation();
    replaceSlot(BALLOT_COPY, new TermVoteSlot(1, cluster, owner, VOTE, LogRecoveryHints.NONE));

    assertThatThrownBy(() -> slots(disk)).hasMessageContaining("two directories were mixed");
  }

  @Test
  void scrubberReportsAnIntactSlotOfAnotherReplica() throws IOException {
    try (TermVoteFile file = open()) {
      replaceSlot(
          BALLOT,
          new TermVoteSlot(
              1, identity.cluster(), OTHER.incarnation(), VOTE, LogRecoveryHints.NONE));

      assertThatThrownBy(() -> file.storedFiles().getFirst().verify(0))
          .isInstanceOf(CorruptFileException.class);
    }
  }

  @Test
  void anyIntactSlotIdentifiesTheReplica() throws IOException {
    for (Path file : FILES) {
      for (int slotIndex = 0; slotIndex < 2; slotIndex++) {
        assertThat(TermVoteFile.findIncarnation(disk, DIRECTORY)).isEqualTo(identity.incarnation());
        corruptSlot(file, slotIndex);
      }
    }

    assertThat(TermVoteFile.findIncarnation(disk, DIRECTORY)).isNull();
  }

  /// Only corruption may start a rebuild.
  @Test
  void lostVoteCountsAsCorruptionOnlyWhileOneOfTheFilesExists() throws IOException {
    for (int lost = 0; lost < 2; lost++) {
      corruptSlot(FILES.get(lost), 0);
    }
    for (Path lost : FILES) {
      CrashDisk oneLeft = disk.copy();
      oneLeft.lose(lost);
      assertThatThrownBy(() -> slots(oneLeft))
          .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.isCorrupt()).isTrue());
    }
    FILES.forEach(disk::lose);

    assertThatThrownBy(() -> slots(disk))
        .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.isCorrupt()).isFalse());
  }
}
