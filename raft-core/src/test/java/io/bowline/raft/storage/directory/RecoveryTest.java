package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.ForcedRecoveryFixture.options;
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
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.common.MinTerm;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests forced recovery: which entries it keeps, when it is refused, and its crash safety. */
class RecoveryTest {
  private static final RecoveryWish ALL = options(false, "", 0);
  private static final Path OTHER = Path.of("/data/n2");
  private static final int IN_A_PAYLOAD = 2000;

  /** A million above the survivor's term. */
  private static final long NEW_TERM = 1_000_004;

  private final ForcedRecoveryFixture survivor = new ForcedRecoveryFixture();
  private final CrashDisk disk = survivor.disk;

  RecoveryTest() throws StorageException {}

  private void assertRecovers(RecoveryWish options, long index, long term) throws IOException {
    assertThat(survivor.recover(disk, options).entry()).isEqualTo(new EntryId(index, term));
    survivor.assertRecovered(disk.afterPowerCut(false), new EntryId(index, term));
  }

  private void assertRefused(RecoveryWish options, Reason reason, String message) {
    int before = disk.operations();
    assertThatThrownBy(() -> survivor.recover(disk, options))
        .hasMessageContaining(message)
        .isInstanceOfSatisfying(
            DirectoryRefusedException.class, no -> assertThat(no.reason()).isEqualTo(reason));
    assertThat(disk.operations()).as("writes").isEqualTo(before);
  }

  @Test
  void keepsUncommittedEntriesAndAppendsTheNewMembershipInAHigherTerm() throws IOException {
    int before = disk.operations();
    String plan = Recovery.plan(disk, DIRECTORY, ALL);
    assertThat(disk.operations()).isEqualTo(before);

    assertRecovers(ALL, 10, NEW_TERM);

    assertThat(survivor.plans).containsExactly(plan);
    assertThat(plan).contains("9@3, known committed up to 5").doesNotContain("drops");
  }

  @ParameterizedTest
  @CsvSource({"0, 0, 6", "7, 0, 8", "0, 8, 9", "7, 2, 8"})
  void dropTailOptionKeepsOnlyCommittedSnapshottedOrAppliedEntries(
      long snapshot, long applied, long first) throws IOException {
    if (snapshot > 0) {
      survivor.addSnapshot(snapshot);
    }

    assertRecovers(options(true, "", applied), first, NEW_TERM);

    assertThat(survivor.plans.get(0)).contains("drops        " + first + "-9");
  }

  @Test
  void recoversADirectoryThatIsMarkedAsACopyAndHasLostItsTermAndVote() throws IOException {
    try (RaftStorage storage = resume(disk)) {
      storage.fence("a copy");
    }
    disk.lose(StorageFixture.BALLOT);
    disk.lose(StorageFixture.BALLOT_COPY);

    assertRecovers(ALL, 10, 1_000_003);

    assertThat(survivor.plans.get(0)).contains("fence        a copy", "ballot       lost");
  }

  @Test
  void initialMembershipKeepsOriginalSettingsAndAppendedOneUsesTheLatest() throws IOException {
    Membership record = Objects.requireNonNull(survivor.originalIdentity.founding().record());
    GroupSettings later =
        new GroupSettings(1L << 40, 5, 6, GroupSettings.DEFAULT_REPLY_BYTES, 0, 1, 1);
    try (RaftStorage storage = resume(disk)) {
      append(storage, Entries.membership(10, 4, new Membership(record.members(), later)));
    }

    survivor.recover(
        disk,
        new RecoveryWish(false, null, 0, "elsewhere:9", List.of(), "", Set.of(), 0, null, false));

    RaftStorage storage = resume(disk);
    Membership first = Objects.requireNonNull(storage.identity().founding().record());
    Membership own = storage.log().memberships().get(1).membership();
    assertThat(first.settings()).isEqualTo(record.settings());
    assertThat(own.settings()).isEqualTo(later);
    assertThat(own.members()).extracting(Member::address).containsExactly("elsewhere:9");
  }

  @Test
  void refusesRunningMissingOrUnbootstrappedDirectory() throws IOException {
    RaftStorage running = resume(disk);
    assertRefused(ALL, Reason.RUNNING, "stop its node first");
    running.close();
    List.copyOf(disk.files()).forEach(disk::lose);
    assertRefused(ALL, Reason.NO_DIRECTORY, "holds no storage");
    StorageFixture.on(disk, PACKED)
        .bootstrap(
            CLUSTER, GROUP, StorageFixture.NODE, StorageFixture.INITIAL, new SplittableRandom(1))
        .close();
    assertRefused(ALL, Reason.NOT_FOUNDED, "it is FRESH");
  }

  @Test
  void corruptLogIsRecoveredOnlyIfTheOperatorConfirmsTheExactLostRange() throws IOException {
    assertRefused(options(false, "4-9", 0), Reason.NOT_DAMAGED, "omit --give-up 4-9");
    survivor.flip(segment(2), IN_A_PAYLOAD);

    assertRefused(ALL, Reason.DAMAGED, "index 4 is faulty");
    assertRefused(options(false, "4-4", 0), Reason.DAMAGED, "--give-up 4-9");
    assertRefused(options(false, "4-9", 5), Reason.STATE_AHEAD, "intact up to 3@3");
    assertRecovers(options(false, "4-9", 3), 4, NEW_TERM);
  }

  @Test
  void intactEntriesCountAsLostIfABlockAfterTheCorruptionOverwroteThem() throws IOException {
    try (RaftStorage storage = resume(disk, SMALL_PACKED)) {
      append(storage, Entries.batch(6, 4, 1, 100));
    }
    survivor.flip(segment(3), IN_A_PAYLOAD);

    assertRefused(ALL, Reason.DAMAGED, "--give-up 6-9");
    assertRecovers(options(false, "6-9", 0), 6, NEW_TERM);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 2, 6, 8})
  void anyCorruptionIsRecoverableByDiscardingTheReportedIndexRange(long snapshot)
      throws IOException {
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
        assertRecoversWithReportedRange(corrupt, Math.max(snapshot, number == 3 ? 3 : 0));
      }
      CrashDisk lost = disk.copy();
      lost.lose(file);
      assertRecoversWithReportedRange(lost, snapshot);
    }
  }

  private void assertRecoversWithReportedRange(CrashDisk on, long keptAtLeast) throws IOException {
    RecoveryWish options = ALL;
    try {
      Recovery.plan(on, DIRECTORY, ALL);
    } catch (DirectoryRefusedException e) {
      options = options(false, String.valueOf(e.getMessage()).replaceAll(".*--give-up ", ""), 0);
    }
    RecoveryWish.Range givenUp = options.givenUp();
    long first = givenUp == null ? 10 : givenUp.first();

    survivor.recover(on, options);

    assertThat(first).isGreaterThan(keptAtLeast);
    survivor.assertRecovered(on.afterPowerCut(false), new EntryId(first, NEW_TERM));
  }

  @Test
  void corruptSnapshotLosesNothingIfLogCoversIt() throws IOException {
    survivor.addSnapshot(2);
    survivor.addSnapshot(8);
    survivor.flip(Snapshots.file(8), 8192 + 100);

    assertRecovers(ALL, 10, NEW_TERM);

    assertThat(Snapshots.on(disk).kept()).containsExactly(new EntryId(2, 3));
  }

  @Test
  void reportsDataLossIfTheLogEndsBeforeACorruptSnapshot() throws IOException {
    survivor.addSnapshot(20);
    assertCopyRecoversAt(21);
    survivor.flip(Snapshots.file(20), 8192 + 100);

    assertRefused(ALL, Reason.DAMAGED, "--give-up 10-20");
    assertRecovers(options(false, "10-20", 0), 10, NEW_TERM);
  }

  @Test
  void databaseThatIsAheadIsKeptIfItsEntriesWereCompactedIntoACorruptSnapshot() throws IOException {
    survivor.addSnapshot(2);
    survivor.addSnapshot(8);
    survivor.flip(Snapshots.file(8), 8192 + 100);
    assertRefused(options(false, "", 10), Reason.STATE_AHEAD, "the directory rebuilds it");

    disk.lose(segment(1));
    disk.lose(segment(2));
    assertRefused(options(false, "3-9", 9), Reason.STATE_AHEAD, "Keep that database");

    disk.lose(Snapshots.file(2));
    disk.lose(Snapshots.file(8));
    assertRefused(options(false, "1-9", 9), Reason.STATE_AHEAD, "Keep that database");
  }

  private void assertCopyRecoversAt(long index) throws IOException {
    CrashDisk copy = disk.copy();
    survivor.recover(copy, ALL);
    survivor.assertRecovered(copy, new EntryId(index, NEW_TERM));
  }

  @Test
  void onlyMostUpToDateSurvivorCanBeRecovered() throws IOException {
    RecoveryWish shown =
        new RecoveryWish(
            false, null, 0, null, List.of(OTHER), "by a test", Set.of(), 0, null, false);
    SegmentedStorage place = new SegmentedStorage(disk, OTHER, SMALL_PACKED, Runnable::run);
    SplittableRandom random = new SplittableRandom(2);
    place
        .bootstrap(CLUSTER, GROUP, StorageFixture.OTHER.id(), StorageFixture.INITIAL, random)
        .close();
    assertRefused(shown, Reason.NO_SURVIVOR, OTHER + " has none");
    try (RaftStorage other = place.resume(CLUSTER, GROUP, StorageFixture.OTHER.id(), random)) {
      other.saveFounding(survivor.originalIdentity.founding());
      saveBallot(other, 4);
      append(other, Entries.batch(1, 3, 9, 10));
    }
    assertThat(Recovery.plan(disk, DIRECTORY, shown)).contains("n2 in /data/n2 ends at 9@3");

    try (RaftStorage other = place.resume(CLUSTER, GROUP, StorageFixture.OTHER.id(), random)) {
      append(other, Entries.batch(7, 4, 1, 10));
    }
    assertRefused(shown, Reason.BETTER_SURVIVOR, "ends at 7@4: recover that one");

    Founding next =
        Recovery.recover(disk, OTHER, ALL, random, survivor.plans::add).identity().founding();
    assertRefused(shown, Reason.NO_SURVIVOR, OTHER + " has bootstrap ID " + next.id());
  }

  @Test
  void recoveryIsIdempotentUntilNodeStarts() throws IOException {
    Recovery.Result first = survivor.recover(disk, ALL);

    assertThat(survivor.recover(disk, options(true, "", 0))).isEqualTo(first);
    assertThat(survivor.plans.get(1)).contains("entries up to 9 are kept");
    resume(disk).close();
    Recovery.Result second = survivor.recover(disk, ALL);

    assertThat(second.entry()).isEqualTo(new EntryId(11, 2_000_004));
    assertThat(second.identity().past().recoveries()).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource({
    "nothing, false, '', 10",
    "nothing, true, '', 6",
    "a payload, false, 4-9, 4",
    "the first file, false, 3-9, 3"
  })
  void recoveryCanBeRepeatedAfterCrashAtAnyWrite(
      String corruptPart, boolean dropsTail, String givenUp, long index) throws IOException {
    if (corruptPart.equals("a payload")) {
      survivor.flip(segment(2), IN_A_PAYLOAD);
    } else if (corruptPart.equals("the first file")) {
      survivor.addSnapshot(2);
      disk.lose(segment(1));
    }
    RecoveryWish options = options(dropsTail, givenUp, 0);
    EntryId entry = new EntryId(index, NEW_TERM);
    String before = describeStart(disk.copy());
    CrashDisk intact = disk.afterProcessCrash();
    survivor.recover(intact, options);
    int fencedCount = 0;
    for (int cut = 0; cut < intact.operations(); cut++) {
      CrashDisk cutOff = disk.afterProcessCrash();
      cutOff.cutBefore(cut);
      assertThatThrownBy(() -> survivor.recover(cutOff, options))
          .isInstanceOf(CrashDisk.PowerCut.class);
      for (CrashDisk left : cutOff.sampleCrashStates(new Random(cut), 2)) {
        String now = describeStart(left.copy());
        if (now.contains("`bowline recover` did not finish")) {
          fencedCount++;
          assertThatThrownBy(() -> Renewal.renew(left, DIRECTORY, new SplittableRandom(1)))
              .hasMessageContaining("`bowline recover` did not finish");
        } else if (!now.equals(before)) {
          survivor.assertRecovered(left.copy(), entry);
        }
        survivor.recover(left, options);
        survivor.assertRecovered(left.afterPowerCut(false), entry);
      }
    }
    assertThat(fencedCount).isPositive();
  }

  /**
   * Opens the storage as a starting node would, and returns a description of its state, or the
   * error message if opening fails.
   */
  private static String describeStart(CrashDisk on) {
    try (RaftStorage storage = resume(on, SMALL_PACKED)) {
      return storage.identity().founding().id() + " " + storage.ballot() + " " + storage.log();
    } catch (StorageException e) {
      return String.valueOf(e.getMessage());
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 1000004", "40, 1000004", "4000000, 4000000"})
  void skipsAMillionTermsOrReachesMinTerm(long minTerm, long term) throws IOException {
    assertRecovers(ALL.withMinTerm(minTerm), 10, term);
  }

  @Test
  void rejectsMinTermThatJoiningNodesWouldRefuse() {
    assertThatThrownBy(() -> ALL.withMinTerm(MinTerm.MAX + 1))
        .hasMessageContaining("minTerm=2147483649 is invalid");
  }
}
