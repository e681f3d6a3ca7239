package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.SMALL_PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.resume;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static io.bowline.raft.storage.directory.StorageFixture.segment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.common.MinTerm;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests forced recovery: which entries a plan keeps of a group's own directory.
class RecoveryTest {
  private static final Path OTHER = Path.of("/data/n2");
  private static final int IN_A_PAYLOAD = 2000;

  /// A million above the survivor's term.
  private static final long NEW_TERM = 1_000_004;

  private final ForcedRecoveryFixture survivor = new ForcedRecoveryFixture();
  private final CrashDisk disk = survivor.disk;
  private final DisasterDrill drill = survivor.drill;

  RecoveryTest() throws StorageException {}

  private String assertRecovers(long index, long term) throws IOException {
    String plan = survivor.recover(disk);
    assertThat(plan).doesNotContain("REFUSED");
    survivor.assertRecovered(disk.afterPowerCut(false), new EntryId(index, term));
    return plan;
  }

  @Test
  void keepsUncommittedEntriesAndAppendsTheNewMembershipInAHigherTerm() throws IOException {
    assertThat(assertRecovers(10, NEW_TERM)).contains("n1's log at 9@3").doesNotContain("DROPS");
  }

  @ParameterizedTest
  @CsvSource({"0, 6", "0, 4", "7, 8"})
  void dropsATailWithoutAProofOnlyIfTheLossIsAccepted(long snapshot, long first)
      throws IOException {
    if (snapshot > 0) {
      survivor.addSnapshot(snapshot);
    }
    drill.stopBefore = new EntryId(first, 3);
    assertThat(survivor.recover(disk)).contains("REFUSED", "--accept-loss");

    drill.acceptsLoss = true;

    assertThat(assertRecovers(first, NEW_TERM))
        .contains("DROPS the entries " + first + " to 9", "may lose writes");
  }

  @Test
  void neverDropsAnEntryThatASnapshotCoversEvenIfItIsCorrupt() throws IOException {
    survivor.addSnapshot(8);
    survivor.flip(Snapshots.file(8), 8192 + 100);
    drill.stopBefore = new EntryId(8, 3);
    drill.acceptsLoss = true;

    assertThat(survivor.recover(disk)).contains("REFUSED", "has applied that index");
  }

  @Test
  void recoversADirectoryThatIsMarkedAsACopyAndHasLostItsTermAndVote() throws IOException {
    try (RaftStorage storage = resume(disk)) {
      storage.fence("a copy");
    }
    disk.lose(StorageFixture.BALLOT);
    disk.lose(StorageFixture.BALLOT_COPY);

    assertRecovers(10, 1_000_003);
  }

  @Test
  void initialMembershipKeepsOriginalSettingsAndAppendedOneUsesTheLatest() throws IOException {
    Membership record = Objects.requireNonNull(survivor.originalIdentity.founding().record());
    GroupSettings later =
        new GroupSettings(1L << 40, 5, 6, GroupSettings.DEFAULT_REPLY_BYTES, 0, 1, 1);
    try (RaftStorage storage = resume(disk)) {
      append(storage, Entries.membership(10, 4, new Membership(record.members(), later)));
    }

    drill.address = "elsewhere:9";
    survivor.recover(disk);

    RaftStorage storage = resume(disk);
    Membership first = Objects.requireNonNull(storage.identity().founding().record());
    Membership own = storage.log().memberships().get(1).membership();
    assertThat(first.settings()).isEqualTo(record.settings());
    assertThat(own.settings()).isEqualTo(later);
    assertThat(own.members()).extracting(Member::address).containsExactly("elsewhere:9");
  }

  @Test
  void skipsADirectoryThatNeverCompletedItsBootstrap() throws IOException {
    List.copyOf(disk.files()).forEach(disk::lose);
    StorageFixture.on(disk, PACKED)
        .bootstrap(
            CLUSTER, GROUP, StorageFixture.NODE, StorageFixture.INITIAL, new SplittableRandom(1))
        .close();

    assertThat(survivor.recover(disk))
        .contains("is skipped, because its reported replicas are empty");
    drill.from = StorageFixture.NODE;
    assertThat(survivor.recover(disk)).contains("REFUSED", "cannot continue from the files of n1");
  }

  @Test
  void corruptLogIsKeptUpToTheDamageAndThePlanNamesTheLoss() throws IOException {
    survivor.flip(segment(2), IN_A_PAYLOAD);

    assertThat(assertRecovers(4, NEW_TERM))
        .contains("index 4 is faulty", "at least 6 more entries");
  }

  @Test
  void intactEntriesCountAsLostIfABlockAfterTheCorruptionOverwroteThem() throws IOException {
    try (RaftStorage storage = resume(disk, SMALL_PACKED)) {
      append(storage, Entries.batch(6, 4, 1, 100));
    }
    survivor.flip(segment(3), IN_A_PAYLOAD);

    assertRecovers(6, NEW_TERM);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 2, 6, 8})
  void anyCorruptionKeepsAPrefixAndAnnouncesAnyLoss(long snapshot) throws IOException {
    if (snapshot > 0) {
      survivor.addSnapshot(snapshot);
    }
    for (int number = 1; number <= 3; number++) {
      Path file = segment(number);
      byte[] intact = disk.content(file);
      int footer = 512 + (128 + 3 * 12_040 + 511) / 512 * 512;
      for (int at : new int[] {20, 512 + 20, 512 + 128 + 10, IN_A_PAYLOAD, 30_000, footer + 20}) {
        byte[] bytes = intact.clone();
        bytes[at] ^= 1;
        CrashDisk corrupt = disk.copy();
        corrupt.overwrite(file, bytes);
        assertRecoversAPrefix(corrupt, Math.max(snapshot, number == 3 ? 3 : 0));
      }
      CrashDisk lost = disk.copy();
      lost.lose(file);
      assertRecoversAPrefix(lost, snapshot);
    }
  }

  private void assertRecoversAPrefix(CrashDisk on, long keptAtLeast) throws IOException {
    String plan = survivor.recover(on);
    if (keptAtLeast == 0 && plan.contains("it is given up")) {
      // The message would name the last entry of a log that has any.
      assertThat(plan).contains("REFUSED", "because n1's log cannot be used");
      return;
    }

    assertThat(plan).contains("recovers ");
    long last = resume(on.copy(), SMALL_PACKED).log().last().index();
    assertThat(last).isGreaterThan(keptAtLeast);
    assertThat(plan)
        .containsPattern(last == 10 ? "verdict" : "damage (?s).*(may lose|probably loses) writes");
    survivor.assertRecovered(on.afterPowerCut(false), new EntryId(last, NEW_TERM));
  }

  @Test
  void corruptSnapshotLosesNothingIfLogCoversIt() throws IOException {
    survivor.addSnapshot(2);
    survivor.addSnapshot(8);
    survivor.flip(Snapshots.file(8), 8192 + 100);

    assertRecovers(10, NEW_TERM);

    assertThat(Snapshots.on(disk).kept()).containsExactly(new EntryId(2, 3));
  }

  @Test
  void reportsDataLossIfTheLogEndsBeforeACorruptSnapshot() throws IOException {
    survivor.addSnapshot(20);
    assertCopyRecoversAt(21);
    survivor.flip(Snapshots.file(20), 8192 + 100);

    assertThat(assertRecovers(10, NEW_TERM)).contains("probably loses writes");
  }

  private void assertCopyRecoversAt(long index) throws IOException {
    CrashDisk copy = disk.copy();
    survivor.recover(copy);
    survivor.assertRecovered(copy, new EntryId(index, NEW_TERM));
  }

  /// As in figure 8 of the Raft paper, n2 has a later term, but n1 knows of a later commit.
  @Test
  void fencedSurvivorWithACommittedEntryBeatsALaterTermEvenIfTheOtherIsNamed() throws IOException {
    SegmentedStorage place = new SegmentedStorage(disk, OTHER, SMALL_PACKED, Runnable::run);
    NodeId n2 = StorageFixture.OTHER.id();
    try (RaftStorage other =
            place.bootstrap(CLUSTER, GROUP, n2, StorageFixture.INITIAL, new SplittableRandom(2));
        RaftStorage own = resume(disk)) {
      other.saveFounding(survivor.originalIdentity.founding());
      saveBallot(other, 4);
      append(other, Entries.batch(1, 3, 4, 10), Entries.batch(5, 4, 1, 10));
      other.fence("a copy");
      own.fence("a copy");
    }

    drill.from = n2;
    assertThat(drill.run(disk, DIRECTORY, OTHER)).contains("REFUSED", "give --from n1");

    drill.from = null;
    assertThat(drill.run(disk, DIRECTORY, OTHER)).contains("from n1's log at 9@3");
    survivor.assertRecovered(disk, new EntryId(10, NEW_TERM));
  }

  @Test
  void secondRecoveryBeforeAnyElectionKeepsTheSameEntries() throws IOException {
    survivor.recover(disk);

    assertRecovers(10, 2_000_004);
  }

  @ParameterizedTest
  @CsvSource({"0, 1000004", "40, 1000004", "4000000, 4000000"})
  void skipsAMillionTermsOrReachesMinTerm(long minTerm, long term) throws IOException {
    drill.minTerm = minTerm;

    assertRecovers(10, term);
  }

  @Test
  void rejectsMinTermThatJoiningNodesWouldRefuse() {
    drill.minTerm = MinTerm.MAX + 1;

    assertThatThrownBy(() -> survivor.recover(disk))
        .hasMessageContaining("minTerm=2147483649 is invalid");
  }
}
