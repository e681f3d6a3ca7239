package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.common.MinTerm;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/// Tests that a restore either creates a complete directory for a new group or leaves nothing
/// usable.
class RestorationTest {
  static final Restoration.Wish OPTIONS =
      new Restoration.Wish(
          StorageFixture.CLUSTER,
          StorageFixture.GROUP,
          StorageFixture.NODE,
          "there:1",
          GroupSettings.defaults(),
          0);
  private static final EntryId LAST = new EntryId(7, 3);

  private final CrashDisk disk = new CrashDisk();
  private final byte[] backup = backup();

  RestorationTest() throws IOException {}

  /// Returns a backup of a snapshot that contains sessions.
  static byte[] backup() throws IOException {
    SnapshotFiles files = Snapshots.on(new CrashDisk());
    Snapshots.publish(files, LAST.index(), 40, 24);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (SnapshotReader reader = files.open(LAST, Snapshots.FREE)) {
      assertThat(BackupFormat.write(reader, out::write)).isEqualTo(out.size());
    }
    return out.toByteArray();
  }

  static Restoration.Result restore(byte[] backup, CrashDisk to) throws IOException {
    return Restoration.restore(
        new ByteArrayInputStream(backup),
        to,
        DIRECTORY,
        OPTIONS,
        new SplittableRandom(to.operations()));
  }

  static void requireRestored(CrashDisk on) throws IOException {
    try (RaftStorage storage = StorageFixture.resume(on);
        SnapshotReader snapshot =
            Objects.requireNonNull(storage.snapshots()).open(LAST, Snapshots.FREE)) {
      assertThat(storage.identity().founding())
          .isEqualTo(Founding.complete(snapshot.meta().founding()));
      assertThat(snapshot.meta().founding().describe()).containsExactly("n1 VOTER there:1");
      assertThat(snapshot.meta().replicatedTime()).isEqualTo(7_000);
      assertThat(snapshot.sessions()).isEmpty();
      assertThat(snapshot.state()).hasBinaryContent(Snapshots.content(-7, 24));
      assertThat(storage.log().before()).isEqualTo(LAST);
      assertThat(storage.ballot().term()).isEqualTo(LAST.term() + 1_000_000);
    }
  }

  private void assertRefused(byte[] bad, String pattern) {
    CrashDisk fresh = new CrashDisk();
    assertThatThrownBy(() -> restore(bad, fresh))
        .isInstanceOf(StorageException.class)
        .hasMessageMatching(pattern);
    assertThat(fresh.used()).as("bytes left on disk").isZero();
  }

  @Test
  void restoreCreatesANewGroupWithTheSameStateAndTimeButNoClientSessions() throws IOException {
    Restoration.Result done = restore(backup, disk);

    assertThat(done.from())
        .isEqualTo(FoundingId.of(Snapshots.meta(7).founding()))
        .isNotEqualTo(done.identity().founding().id());
    requireRestored(disk.afterPowerCut(false));
  }

  @Test
  void losingRestoredSnapshotDoesNotYieldEmptyGroup() throws IOException {
    restore(backup, disk);
    disk.overwrite(Snapshots.file(7), new byte[16_384]);

    try (RaftStorage storage = StorageFixture.resume(disk)) {
      assertThat(storage.log().before())
          .as("the log starts after the lost snapshot, so the node halts")
          .isEqualTo(LAST);
    }
  }

  @Test
  void rejectsBackupWithFlippedBit() {
    for (int at = 0; at < backup.length; at += at < 200 || at > backup.length - 20 ? 1 : 13) {
      byte[] bad = backup.clone();
      bad[at] ^= 0x10;
      assertRefused(bad, ".*(header is damaged|fails its checksum).*");
    }
  }

  @Test
  void rejectsTruncatedOrExtendedBackup() {
    for (int length : new int[] {0, 23, 24, 4_120, backup.length - 4, backup.length - 1}) {
      assertRefused(Arrays.copyOf(backup, length), ".*cut short.*");
    }
    assertRefused(Arrays.copyOf(backup, backup.length + 1), ".*fails its checksum.*");
  }

  /// Edits a backup so that it claims to need a newer library version, recomputes the three
  /// checksums that cover that field, and expects the restore to refuse it.
  @Test
  void rejectsBackupWithHigherFeatureLevel() {
    ByteBuffer newer = ByteBuffer.wrap(backup.clone()).order(ByteOrder.LITTLE_ENDIAN);
    int chunk = 24;
    newer.putInt(chunk + 64, Membership.FEATURE_LEVEL + 1);
    newer.putInt(
        chunk + 44, FieldCodec.checksum(newer, chunk + 64, newer.getInt(chunk + 40), new CRC32C()));
    newer.putInt(chunk + 60, FieldCodec.checksum(newer, chunk, 60, new CRC32C()));
    newer.putInt(backup.length - 4, FieldCodec.checksum(newer, 0, backup.length - 4, new CRC32C()));

    assertRefused(newer.array(), ".*needs feature level " + (Membership.FEATURE_LEVEL + 1) + ".*");
  }

  @Test
  void refusesNonEmptyDirectory() throws IOException {
    restore(backup, disk);
    int before = disk.operations();

    assertThatThrownBy(() -> restore(backup, disk))
        .isInstanceOf(DirectoryRefusedException.class)
        .hasMessageContaining("restore into an empty directory");
    assertThat(disk.operations()).isEqualTo(before);
  }

  @Test
  void restoresOntoANewVolume() throws IOException {
    disk.createDirectories(StorageFixture.DIRECTORY);
    disk.create(StorageFixture.DIRECTORY.resolve("lost+found")).close();

    restore(backup, disk);

    assertThat(disk.list(StorageFixture.DIRECTORY)).contains("identity", "lost+found");
  }

  @Test
  void restoreOnFullDiskLeavesNoFiles() {
    disk.limitTo(20_000);

    assertThatThrownBy(() -> restore(backup, disk)).isInstanceOf(StorageException.class);
    assertThat(disk.used()).isZero();
  }

  @Test
  void powerCutLeavesRestoreCompleteOrRepeatable() throws IOException {
    restore(backup, disk);
    for (int cut = 0; cut < disk.operations(); cut++) {
      CrashDisk crashed = new CrashDisk();
      crashed.cutBefore(cut);
      assertThatThrownBy(() -> restore(backup, crashed)).isInstanceOf(CrashDisk.PowerCut.class);
      for (CrashDisk left : List.of(crashed.afterPowerCut(false), crashed.afterPowerCut(true))) {
        if (!StorageFixture.on(left).exists() || StorageFixture.on(left).owner().fenced()) {
          assertThatThrownBy(() -> StorageFixture.resume(left))
              .hasMessageMatching(".*(holds no storage|a restore was begun).*");
          restore(backup, left);
        }
        requireRestored(left);
      }
    }
  }

  @Test
  void skipsAMillionTermsOrReachesMinTerm() throws IOException {
    for (long minTerm : new long[] {0, 40, MinTerm.MAX}) {
      CrashDisk on = new CrashDisk();
      Restoration.restore(
          new ByteArrayInputStream(backup),
          on,
          DIRECTORY,
          OPTIONS.withMinTerm(minTerm),
          new SplittableRandom(1));

      try (RaftStorage storage = StorageFixture.resume(on.afterPowerCut(false))) {
        assertThat(storage.ballot().term()).isEqualTo(Math.max(LAST.term() + 1_000_000, minTerm));
        assertThat(storage.log().before()).isEqualTo(LAST);
      }
    }
  }

  @Test
  void defaultTermFollowsTheClock() throws IOException {
    long earliest = MinTerm.at(Instant.now());
    var options =
        new Restoration.Wish(
            OPTIONS.cluster(), OPTIONS.group(), OPTIONS.node(), "there:1", OPTIONS.settings());

    Restoration.restore(
        new ByteArrayInputStream(backup), disk, DIRECTORY, options, new SplittableRandom(1));

    try (RaftStorage storage = StorageFixture.resume(disk.afterPowerCut(false))) {
      assertThat(storage.ballot().term()).isBetween(earliest, MinTerm.at(Instant.now()));
    }
  }

  @Test
  void minTermAppliesToAHostDirectory() throws IOException {
    Restoration.restoreIntoHost(
        new ByteArrayInputStream(backup),
        disk,
        DIRECTORY,
        OPTIONS.withMinTerm(4_000_000),
        new SplittableRandom(1));

    assertThat(SharedLogInspection.open(disk, DIRECTORY).group(OPTIONS.group()).ballot())
        .isEqualTo(new Ballot(4_000_000, null));
  }

  @Test
  void rejectsMinTermThatJoiningNodesWouldRefuse() {
    assertThatThrownBy(() -> OPTIONS.withMinTerm(MinTerm.MAX + 1))
        .hasMessageContaining("minTerm=2147483649 is invalid");
    assertThatThrownBy(() -> OPTIONS.withMinTerm(-1)).hasMessageContaining("minTerm=-1 is invalid");
  }
}
