package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.Fixture.CLUSTER;
import static io.bowline.raft.storage.directory.Fixture.DIRECTORY;
import static io.bowline.raft.storage.directory.Fixture.GROUP;
import static io.bowline.raft.storage.directory.Fixture.SMALL;
import static io.bowline.raft.storage.directory.Fixture.append;
import static io.bowline.raft.storage.directory.Fixture.resume;
import static io.bowline.raft.storage.directory.Fixture.saveBallot;
import static io.bowline.raft.storage.directory.Fixture.segment;
import static io.bowline.raft.storage.directory.Survivor.wish;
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
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests forced recovery: which entries it keeps, when it is refused, and its crash safety. */
class RecoveryTest {
  private static final RecoveryWish ALL = wish(false, "", 0);
  private static final Path OTHER = Path.of("/data/n2");
  private static final int IN_A_PAYLOAD = 2000;

  private final Survivor survivor = new Survivor();
  private final CrashDisk disk = survivor.disk;

  RecoveryTest() throws StorageException {}

  private void recovers(RecoveryWish wish, long index, long term) throws IOException {
    assertThat(survivor.recover(disk, wish).entry()).isEqualTo(new EntryId(index, term));
    survivor.isRecovered(disk.afterPowerCut(false), new EntryId(index, term));
  }

  private void isRefused(RecoveryWish wish, Reason reason, String saying) {
    int before = disk.operations();
    assertThatThrownBy(() -> survivor.recover(disk, wish))
        .hasMessageContaining(saying)
        .isInstanceOfSatisfying(
            DirectoryRefusedException.class, no -> assertThat(no.reason()).isEqualTo(reason));
    assertThat(disk.operations()).as("writes").isEqualTo(before);
  }

  @Test
  void theTailIsKeptAndTheOwnEntryIsOfTheTermAfterTheBallots() throws IOException {
    int before = disk.operations();
    String plan = Recovery.plan(disk, DIRECTORY, ALL);
    assertThat(disk.operations()).isEqualTo(before);

    recovers(ALL, 10, 5);

    assertThat(survivor.said).containsExactly(plan);
    assertThat(plan).contains("9@3, known committed up to 5").doesNotContain("drops");
  }

  @ParameterizedTest
  @CsvSource({"0, 0, 6", "7, 0, 8", "0, 8, 9", "7, 2, 8"})
  void aTailIsNamedAndDroppedAboveCommitSnapshotAndMachine(long snapshot, long applied, long first)
      throws IOException {
    if (snapshot > 0) {
      survivor.hasSnapshot(snapshot);
    }

    recovers(wish(true, "", applied), first, 5);

    assertThat(survivor.said.get(0)).contains("drops        " + first + "-9");
  }

  @Test
  void aCopyThatIsFencedAndHasLostItsBallotIsRecovered() throws IOException {
    try (RaftStorage storage = resume(disk)) {
      storage.fence("a copy");
    }
    disk.lose(Fixture.BALLOT);
    disk.lose(Fixture.BALLOT_COPY);

    recovers(ALL, 10, 4);

    assertThat(survivor.said.get(0)).contains("fence        a copy", "ballot       lost");
  }

  @Test
  void indexZeroKeepsTheOldSettingsAndTheOwnEntryThoseInForce() throws IOException {
    Membership record = Objects.requireNonNull(survivor.was.founding().record());
    GroupSettings later = new GroupSettings(1L << 40, 5, 6, 0, 1);
    try (RaftStorage storage = resume(disk)) {
      append(storage, Entries.membership(10, 4, new Membership(record.members(), later)));
    }

    survivor.recover(disk, new RecoveryWish(false, null, 0, "elsewhere:9", List.of(), ""));

    RaftStorage storage = resume(disk);
    Membership first = Objects.requireNonNull(storage.identity().founding().record());
    Membership own = storage.log().memberships().get(1).membership();
    assertThat(first.settings()).isEqualTo(record.settings());
    assertThat(own.settings()).isEqualTo(later);
    assertThat(own.members()).extracting(Member::address).containsExactly("elsewhere:9");
  }

  @Test
  void whatRunsOrWasNeverFoundedIsRefused() throws IOException {
    RaftStorage running = resume(disk);
    isRefused(ALL, Reason.RUNNING, "stop its node first");
    running.close();
    List.copyOf(disk.files()).forEach(disk::lose);
    isRefused(ALL, Reason.NO_DIRECTORY, "holds no storage");
    Fixture.on(disk)
        .bootstrap(CLUSTER, GROUP, Fixture.NODE, Fixture.INITIAL, new SplittableRandom(1))
        .close();
    isRefused(ALL, Reason.NOT_FOUNDED, "it is FRESH");
  }

  @Test
  void damageIsGivenUpOnlyByTheRangeThatWasNamed() throws IOException {
    isRefused(wish(false, "4-9", 0), Reason.NOT_DAMAGED, "omit --give-up 4-9");
    survivor.flip(segment(2), IN_A_PAYLOAD);

    isRefused(ALL, Reason.DAMAGED, "index 4 is faulty");
    isRefused(wish(false, "4-4", 0), Reason.DAMAGED, "--give-up 4-9");
    isRefused(wish(false, "4-9", 5), Reason.STATE_AHEAD, "intact up to 3@3");
    recovers(wish(false, "4-9", 3), 4, 5);
  }

  @Test
  void whatABlockBehindTheDamageHasOverwrittenIsGivenUpToo() throws IOException {
    try (RaftStorage storage = resume(disk, SMALL)) {
      append(storage, Entries.batch(6, 4, 1, 100));
    }
    survivor.flip(segment(3), IN_A_PAYLOAD);

    isRefused(ALL, Reason.DAMAGED, "--give-up 6-9");
    recovers(wish(false, "6-9", 0), 6, 5);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 2, 6, 8})
  void whateverRotsOrIsLostTheNamedRangeLeadsToADirectoryThatOpens(long snapshot)
      throws IOException {
    if (snapshot > 0) {
      survivor.hasSnapshot(snapshot);
    }
    for (int number = 1; number <= 3; number++) {
      Path file = segment(number);
      byte[] whole = disk.content(file);
      int footer = 512 + (128 + 3 * 12_040 + 511) / 512 * 512;
      for (int at : new int[] {20, 512 + 20, 512 + 128 + 10, IN_A_PAYLOAD, 30_000, footer + 20}) {
        byte[] bytes = whole.clone();
        bytes[at] ^= 1;
        CrashDisk rotten = disk.copy();
        rotten.spoil(file, bytes);
        goesOn(rotten, Math.max(snapshot, number == 3 ? 3 : 0));
      }
      CrashDisk lost = disk.copy();
      lost.lose(file);
      goesOn(lost, snapshot);
    }
  }

  private void goesOn(CrashDisk on, long keptAtLeast) throws IOException {
    RecoveryWish wish = ALL;
    try {
      Recovery.plan(on, DIRECTORY, ALL);
    } catch (DirectoryRefusedException e) {
      wish = wish(false, String.valueOf(e.getMessage()).replaceAll(".*--give-up ", ""), 0);
    }
    RecoveryWish.Range givenUp = wish.givenUp();
    long first = givenUp == null ? 10 : givenUp.first();

    survivor.recover(on, wish);

    assertThat(first).isGreaterThan(keptAtLeast);
    survivor.isRecovered(on.afterPowerCut(false), new EntryId(first, 5));
  }

  @Test
  void aSpoiltSnapshotCostsNothingWhereTheLogHasItsEntries() throws IOException {
    survivor.hasSnapshot(2);
    survivor.hasSnapshot(8);
    survivor.flip(Snapshots.file(8), 8192 + 100);

    recovers(ALL, 10, 5);

    assertThat(Snapshots.on(disk).kept()).containsExactly(new EntryId(2, 3));
  }

  @Test
  void aSpoiltSnapshotAheadOfTheLogIsDamage() throws IOException {
    survivor.hasSnapshot(20);
    recoversACopyAt(21);
    survivor.flip(Snapshots.file(20), 8192 + 100);

    isRefused(ALL, Reason.DAMAGED, "--give-up 10-20");
    recovers(wish(false, "10-20", 0), 10, 5);
  }

  private void recoversACopyAt(long index) throws IOException {
    CrashDisk copy = disk.copy();
    survivor.recover(copy, ALL);
    survivor.isRecovered(copy, new EntryId(index, 5));
  }

  @Test
  void ofSeveralSurvivorsOnlyTheOneWithTheHighestLastEntryIsRecovered() throws IOException {
    RecoveryWish shown = new RecoveryWish(false, null, 0, null, List.of(OTHER), "by a test");
    SegmentedStorage place = new SegmentedStorage(disk, OTHER, SMALL, Runnable::run);
    SplittableRandom random = new SplittableRandom(2);
    place.bootstrap(CLUSTER, GROUP, Fixture.OTHER.id(), Fixture.INITIAL, random).close();
    isRefused(shown, Reason.NO_SURVIVOR, OTHER + " has none");
    try (RaftStorage other = place.resume(CLUSTER, GROUP, Fixture.OTHER.id(), random)) {
      other.saveFounding(survivor.was.founding());
      saveBallot(other, 4);
      append(other, Entries.batch(1, 3, 9, 10));
    }
    assertThat(Recovery.plan(disk, DIRECTORY, shown)).contains("n2 in /data/n2 ends at 9@3");

    try (RaftStorage other = place.resume(CLUSTER, GROUP, Fixture.OTHER.id(), random)) {
      append(other, Entries.batch(7, 4, 1, 10));
    }
    isRefused(shown, Reason.BETTER_SURVIVOR, "ends at 7@4: recover that one");

    Founding next =
        Recovery.recover(disk, OTHER, ALL, random, survivor.said::add).identity().founding();
    isRefused(shown, Reason.NO_SURVIVOR, OTHER + " has bootstrap ID " + next.id());
  }

  @Test
  void aSecondCallEndsTheFirstAndOneAfterAStartIsAnotherRecovery() throws IOException {
    Recovery.Result first = survivor.recover(disk, ALL);

    assertThat(survivor.recover(disk, wish(true, "", 0))).isEqualTo(first);
    assertThat(survivor.said.get(1)).contains("entries up to 9 are kept");
    resume(disk).close();
    Recovery.Result second = survivor.recover(disk, ALL);

    assertThat(second.entry()).isEqualTo(new EntryId(11, 6));
    assertThat(second.identity().past().recoveries()).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource({
    "nothing, false, '', 10",
    "nothing, true, '', 6",
    "a payload, false, 4-9, 4",
    "the first file, false, 3-9, 3"
  })
  void afterACrashAtAnyWriteItOpensAsBeforeOrRecoverEnds(
      String spoilt, boolean dropsTail, String givenUp, long index) throws IOException {
    if (spoilt.equals("a payload")) {
      survivor.flip(segment(2), IN_A_PAYLOAD);
    } else if (spoilt.equals("the first file")) {
      survivor.hasSnapshot(2);
      disk.lose(segment(1));
    }
    RecoveryWish wish = wish(dropsTail, givenUp, 0);
    EntryId entry = new EntryId(index, 5);
    String before = opens(disk.copy());
    CrashDisk whole = disk.afterProcessCrash();
    survivor.recover(whole, wish);
    int asked = 0;
    for (int cut = 0; cut < whole.operations(); cut++) {
      CrashDisk cutOff = disk.afterProcessCrash();
      cutOff.cutBefore(cut);
      assertThatThrownBy(() -> survivor.recover(cutOff, wish))
          .isInstanceOf(CrashDisk.PowerCut.class);
      for (CrashDisk left : cutOff.someSurvivors(new Random(cut), 2)) {
        String now = opens(left.copy());
        if (now.contains("`bowline recover` did not finish")) {
          asked++;
          assertThatThrownBy(() -> Renewal.renew(left, DIRECTORY, new SplittableRandom(1)))
              .hasMessageContaining("`bowline recover` did not finish");
        } else if (!now.equals(before)) {
          survivor.isRecovered(left.copy(), entry);
        }
        survivor.recover(left, wish);
        survivor.isRecovered(left.afterPowerCut(false), entry);
      }
    }
    assertThat(asked).isPositive();
  }

  /** Returns the state that a start recovers, or its error message. */
  private static String opens(CrashDisk on) {
    try (RaftStorage storage = resume(on, SMALL)) {
      return storage.identity().founding().id() + " " + storage.ballot() + " " + storage.log();
    } catch (StorageException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
