package io.bowline.raft.storage.snapshot;

import static io.bowline.raft.storage.snapshot.Snapshots.FREE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that published snapshots are intact, failed ones leave no files, and two are retained
/// (durability.md rules F7, P6).
class SnapshotFilesTest {
  private final CrashDisk disk = new CrashDisk();

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 262_079, 262_080, 262_081, 900_000})
  void snapshotRoundTrips(int bytes) throws Exception {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 7, bytes, bytes);

    assertThat(files.kept()).containsExactly(new EntryId(7, 3));
    Snapshots.assertIntact(Snapshots.on(disk), new EntryId(7, 3), bytes, bytes);
  }

  /// The name and the empty content are a stored format.
  @Test
  void restoreMarkerIsAnEmptyFileThatSurvivesAPowerCut() throws Exception {
    SnapshotFiles files = Snapshots.on(disk);

    files.marks().setRestoring(true);
    CrashDisk restarted = disk.afterPowerCut(false);
    Snapshots.on(restarted).settle();
    assertThat(restarted.content(Snapshots.DIRECTORY.resolve("restoring"))).isEmpty();
    assertThat(Snapshots.on(restarted).marks().isRestoring()).isTrue();

    files.marks().setRestoring(false);
    assertThat(Snapshots.on(disk.afterPowerCut(false)).marks().isRestoring()).isFalse();
  }

  @Test
  void snapshotRoundTripsOnRealDisk(@TempDir Path directory) throws Exception {
    SnapshotFiles files = new SnapshotFiles(new FileDisk(), directory.resolve("snapshots"), 0);
    Snapshots.publish(files, 7, 100, 1_000_000);

    Snapshots.assertIntact(files, new EntryId(7, 3), 100, 1_000_000);
  }

  @Test
  void retainsTheNewestTwoSnapshotsAndAnyThatIsBeingRead() throws Exception {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 1, 10, 10);
    SnapshotReader sent = files.open(new EntryId(1, 3), FREE);
    for (long index = 2; index <= 5; index++) {
      Snapshots.publish(files, index, 10, 10);
    }

    assertThat(sent.state().readAllBytes()).isEqualTo(Snapshots.content(-1, 10));
    assertThat(disk.files())
        .containsExactlyInAnyOrder(Snapshots.file(1), Snapshots.file(4), Snapshots.file(5));
    sent.close();

    assertThat(disk.files()).containsExactlyInAnyOrder(Snapshots.file(4), Snapshots.file(5));
  }

  /// A restore skips a missing snapshot, but retries a read error and finally halts the node.
  @Test
  void snapshotDeletedAfterListingCountsAsMissingAndNotAsAReadError() throws Exception {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 1, 10, 10);
    Snapshots.publish(files, 2, 10, 10);
    EntryId fallback = files.kept().get(1);
    Snapshots.publish(files, 3, 10, 10);

    assertThatIOException()
        .isThrownBy(() -> files.verify(fallback, FREE))
        .matches(CorruptFileException::caused);
  }

  @Test
  void abandonedSnapshotLeavesNoFile() throws Exception {
    SnapshotFiles files = Snapshots.on(disk);
    SnapshotWriter writer = files.create(Snapshots.meta(3), FREE);
    writer.state(0).write(new byte[300_000]);
    assertThatThrownBy(() -> files.create(Snapshots.meta(4), FREE))
        .isInstanceOf(IllegalStateException.class);
    writer.close();

    assertThat(disk.files()).isEmpty();
    SnapshotWriter next = files.create(Snapshots.meta(4), FREE);
    writer.close(); // a second close must not affect the new writer
    next.publish();
    assertThat(files.kept()).containsExactly(new EntryId(4, 3));
  }

  @Test
  void fullDiskLeavesNoPartialFileAndRetrySucceeds() throws Exception {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 1, 10, 10);
    long used = disk.used();
    disk.limitTo(used + 100_000);
    for (int attempt = 0; attempt < 50; attempt++) {
      assertThatThrownBy(() -> Snapshots.publish(files, 2, 10, 200_000))
          .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.retryable()).isTrue());
      assertThat(disk.used()).isEqualTo(used);
    }
    disk.limitTo(Long.MAX_VALUE);
    Snapshots.publish(files, 2, 10, 200_000);

    assertThat(files.kept()).containsExactly(new EntryId(2, 3), new EntryId(1, 3));
  }

  @Test
  void streamOfAFinishedSnapshotSectionRejectsWrites() throws Exception {
    SnapshotWriter writer = Snapshots.on(disk).create(Snapshots.meta(3), FREE);
    OutputStream sessions = writer.sessions();
    OutputStream state = writer.state(0);
    assertThatIOException().isThrownBy(() -> sessions.write(1));
    state.close();
    assertThatIOException().isThrownBy(() -> state.write(1));
    assertThatThrownBy(() -> writer.state(0)).isInstanceOf(IllegalStateException.class);
  }

  /// Flips a bit in every non-zero byte, and truncates the file at every chunk boundary.
  @Test
  void anyBitFlipOrTruncationIsDetected() throws Exception {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 7, 30, 50);
    byte[] intact = disk.content(Snapshots.file(7));
    Set<Integer> used = new HashSet<>();
    for (int at = 0; at < intact.length; at++) {
      if (intact[at] != 0) {
        used.add(at);
      }
    }
    assertThat(used).hasSizeGreaterThan(300);
    for (int at : used) {
      byte[] corrupt = intact.clone();
      corrupt[at] ^= 4;
      requireDamaged(corrupt);
    }
    for (int length = 0; length < intact.length; length += SnapshotChunkHeader.ALIGNMENT) {
      requireDamaged(Arrays.copyOf(intact, length));
    }
    requireDamaged(Arrays.copyOf(intact, intact.length + SnapshotChunkHeader.ALIGNMENT));
  }

  private void requireDamaged(byte[] content) throws IOException {
    disk.overwrite(Snapshots.file(7), content);
    SnapshotFiles files = Snapshots.on(disk);
    assertThatIOException()
        .isThrownBy(() -> Snapshots.assertIntact(files, new EntryId(7, 3), 30, 50))
        .withMessageContaining("is corrupt");
  }

  @Test
  void chunksOfAnotherSnapshotAreRejected() throws Exception {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 7, 30, 50);
    Snapshots.publish(files, 8, 30, 50);
    byte[] mixed = disk.content(Snapshots.file(7)).clone();
    byte[] other = disk.content(Snapshots.file(8));
    int half = 2 * SnapshotChunkHeader.ALIGNMENT;
    System.arraycopy(other, half, mixed, half, other.length - half);

    requireDamaged(mixed);
  }

  /// A corrupt snapshot must not cause the previous one to be deleted (durability.md rule P6).
  @Test
  void corruptSnapshotIsIgnoredAndDeletedOnceReplaced() throws Exception {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 1, 10, 10);
    Snapshots.publish(files, 2, 10, 10);
    files.damaged(new EntryId(2, 3));
    assertThat(files.kept()).containsExactly(new EntryId(1, 3));

    Snapshots.publish(files, 3, 10, 10);

    assertThat(files.kept()).containsExactly(new EntryId(3, 3), new EntryId(1, 3));
    assertThat(disk.files()).containsExactlyInAnyOrder(Snapshots.file(1), Snapshots.file(3));
  }

  @Test
  void replacedCorruptSnapshotDoesNotSurviveAPowerCutBecauseItIsOpen() throws Exception {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 1, 10, 10);
    try (SnapshotReader transfer = files.open(new EntryId(1, 3), SnapshotPace.FREE)) {
      files.damaged(new EntryId(1, 3));

      Snapshots.publish(files, 2, 10, 10);

      assertThat(disk.afterPowerCut(false).files()).containsExactly(Snapshots.file(2));
      assertThat(transfer.chunk(0).length()).isPositive();
    }
  }

  @Test
  void searchForTheNewestSnapshotKeepsAnIntactOneThatACrashLeftBehind() throws Exception {
    SnapshotFiles before = Snapshots.on(disk);
    Snapshots.publish(before, 1, 10, 10);
    try (SnapshotReader preventsDeletion = before.open(new EntryId(1, 3), SnapshotPace.FREE)) {
      for (int index = 2; index <= 3; index++) {
        Snapshots.publish(before, index, 10, 10);
        byte[] content = disk.content(Snapshots.file(index));
        content[0] ^= 4;
        disk.overwrite(Snapshots.file(index), content);
      }

      assertThat(new SnapshotFiles(disk, Snapshots.DIRECTORY, 0).newest())
          .isEqualTo(preventsDeletion.meta());
    }
  }

  @Test
  void scrubbingVisitsEveryChunkAndRejectsDataAfterTheFooter() throws Exception {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 7, 0, 10);
    EntryId last = new EntryId(7, 3);

    assertThat(files.verifyChunk(last, 0)).isEqualTo(4096);
    assertThat(files.verifyChunk(last, 4096)).isEqualTo(8192);
    assertThat(files.verifyChunk(last, 8192)).isEqualTo(8192);

    disk.overwrite(Snapshots.file(7), Arrays.copyOf(disk.content(Snapshots.file(7)), 4 * 4096));
    assertThatThrownBy(() -> files.verifyChunk(last, 8192))
        .isInstanceOf(CorruptFileException.class);
    files.damaged(last);
    assertThatThrownBy(() -> files.verifyChunk(last, 0)).isInstanceOf(CorruptFileException.class);
  }

  @Test
  void corruptSnapshotStillCountsByNameAndCanBeReplacedAtTheSameIndex() throws Exception {
    SnapshotFiles files = Snapshots.on(disk);
    List<List<EntryId>> announced = new ArrayList<>();
    files.watch(() -> announced.add(files.kept()));
    EntryId last = new EntryId(7, 3);
    Snapshots.publish(files, 7, 0, 10);
    long generation = files.generation();

    files.damaged(last);
    assertThat(files.namedIndex()).isEqualTo(7);
    assertThat(files.stored()).containsExactly(last);
    Snapshots.publish(files, 7, 0, 10);

    assertThat(files.generation()).isNotEqualTo(generation);
    assertThat(announced).containsExactly(List.of(last), List.of(), List.of(last));
  }

  @Test
  void discardBeforeKeepsTheSnapshotAtThatIndex() throws Exception {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 6, 0, 10);
    Snapshots.publish(files, 7, 0, 10);

    files.discardBefore(6);
    assertThat(files.retainedFrom()).isEqualTo(6);
    files.discardBefore(7);

    assertThat(disk.afterPowerCut(false).files()).containsExactly(Snapshots.file(7));
  }

  @Test
  void snapshotIsVerifiedBeforePublishing() throws Exception {
    SnapshotFiles files = Snapshots.on(disk);
    Snapshots.publish(files, 1, 10, 10);
    SnapshotWriter writer = files.create(Snapshots.meta(2), FREE);
    writer.state(0).write(new byte[10]);
    Path temp = Snapshots.DIRECTORY.resolve("new.tmp");
    disk.overwrite(temp, new byte[5]);

    assertThatThrownBy(writer::publish).isInstanceOf(StorageException.class);

    assertThat(files.kept()).isEqualTo(List.of(new EntryId(1, 3)));
    assertThat(disk.files()).containsExactly(Snapshots.file(1));
  }

  /// Cuts the power before each operation, with every subset of unsynced changes surviving.
  @Test
  void publishedSnapshotSurvivesCrashAtAnyPoint() throws Exception {
    CrashDisk intact = new CrashDisk();
    publishFour(intact, new int[1]);
    int cases = 0;
    for (int cut = 0; cut <= intact.operations(); cut++) {
      CrashDisk cutOff = new CrashDisk();
      cutOff.cutBefore(cut);
      int[] published = new int[1];
      try {
        publishFour(cutOff, published);
      } catch (CrashDisk.PowerCut _) {
        assertThat(cut).isLessThan(intact.operations());
      }
      for (CrashDisk after : cutOff.crashStates()) {
        cases++;
        requireNewest(after, published[0]);
      }
    }
    assertThat(cases).isGreaterThan(300);
  }

  private static void publishFour(CrashDisk disk, int[] published) throws IOException {
    SnapshotFiles files = Snapshots.on(disk);
    for (int index = 1; index <= 4; index++) {
      Snapshots.publish(files, index, 20, 30);
      published[0] = index;
    }
  }

  private static void requireNewest(CrashDisk disk, int published) throws IOException {
    SnapshotFiles files = Snapshots.on(disk);
    List<EntryId> kept = files.kept();
    assertThat(kept).hasSizeBetween(Math.min(2, published), 2);
    if (!kept.isEmpty()) {
      assertThat(kept.getFirst().index()).isBetween((long) published, published + 1L);
    }
    for (EntryId last : kept) {
      Snapshots.assertIntact(files, last, 20, 30);
    }
    // Opening fsynced the snapshots, so they must survive another power cut.
    CrashDisk again = disk.afterPowerCut(false);
    assertThat(Snapshots.on(again).kept()).isEqualTo(kept);
    Snapshots.publish(files, 9, 20, 30);
    assertThat(Snapshots.on(disk.afterPowerCut(false)).kept().getFirst().index()).isEqualTo(9);
  }
}
