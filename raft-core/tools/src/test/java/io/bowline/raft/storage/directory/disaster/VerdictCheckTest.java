package io.bowline.raft.storage.directory.disaster;

import static io.bowline.raft.storage.directory.disaster.Disaster.GROUP;
import static io.bowline.raft.storage.directory.disaster.Disaster.NEW_ID;
import static io.bowline.raft.storage.directory.disaster.Disaster.OLD_ID;
import static io.bowline.raft.storage.directory.disaster.Source.Kind.ARCHIVE;
import static io.bowline.raft.storage.directory.disaster.Source.Kind.BACKUP;
import static io.bowline.raft.storage.directory.disaster.Source.Kind.DATABASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Checks rule 11 of docs/design/disaster.md.
class VerdictCheckTest {
  private static final String KEEPS = "g keeps every acknowledged write";
  private static final String MAY_LOSE = "g may lose writes that only these hosts had: ";

  private final Disaster left = new Disaster();

  @Test
  void damagedLogThatShowsItsEndCompletesAQuorum() {
    left.log("n1", "0@0 9@1");
    left.log("n2", "0@0 3@1").onceHeld("8@1");

    assertThat(verdict("n3")).isEqualTo(KEEPS);
  }

  @Test
  void laggingSurvivorMayLoseWritesOfTheLostHosts() {
    left.log("n3", "0@0 9@1");

    assertThat(verdict("n1", "n2")).isEqualTo(MAY_LOSE + "n1 (lost), n2 (lost)");
  }

  @ParameterizedTest
  @EnumSource(names = {"OPEN_ENDED", "FENCED", "SET_ASIDE", "MOVED_ASIDE", "UNVERIFIED"})
  void logWhoseEndIsInDoubtDoesNotCount(Flag flag) {
    left.log("n1", "0@0 9@1");
    left.log("n2", "0@0 3@1").onceHeld("8@1").with(flag);

    assertThat(verdict("n3")).startsWith(MAY_LOSE + "n2 (").endsWith(" log), n3 (lost)");
  }

  /// A leader may apply entries that only its followers have stored.
  @Test
  void corruptDatabaseMayBeAheadOfItsIntactLogUnlessAQuorumShowsItsEnds() {
    left.log("n1", "0@0 7@1");
    left.add(DATABASE, "n1", "0@0").with(Flag.UNREADABLE);
    assertThat(verdict("n2", "n3"))
        .isEqualTo(MAY_LOSE + "n1 (damaged database), n2 (lost), n3 (lost)");

    left.log("n2", "0@0 7@1");

    assertThat(verdict("n3")).isEqualTo(KEEPS);
  }

  @ParameterizedTest
  @CsvSource({"0@0 9@1, 8@1", "0@0 4@1 9@2, 5@2"})
  void logThatEndsBeforeItsOwnDatabaseDoesNotCount(String best, String applied) {
    left.log("n1", best);
    left.log("n2", "0@0 7@1");
    left.add(DATABASE, "n2", applied);

    assertThat(verdict("n3")).isEqualTo(MAY_LOSE + "n2 (damaged log), n3 (lost)");
  }

  @Test
  void quorumThatLacksACommittedEntryHasLostAnEnd() {
    left.log("n1", "0@0 7@1");
    left.log("n2", "0@0 7@1");
    left.add(Source.Kind.BACKUP, "n1", "9@1");

    assertThat(verdict("n3")).isEqualTo(MAY_LOSE + "n1 (damaged log), n2 (damaged log), n3 (lost)");
  }

  @Test
  void oldCopyDoesNotCount() {
    left.log("n1", "0@0 9@1");
    left.log("n2", "0@0 7@1");
    left.peerStarts.put(Disaster.incarnation("n2").high(), new BootId(2, 99));

    assertThat(verdict("n3")).isEqualTo(MAY_LOSE + "n2 (fenced or outdated log), n3 (lost)");
  }

  @Test
  void learnerDoesNotCount() {
    left.log("n1", "0@0 9@1").members("n1", "n2", "n3", "n4:LEARNER");
    left.log("n4", "0@0 9@1").members("n1", "n2", "n3", "n4:LEARNER");

    assertThat(verdict("n2", "n3")).isEqualTo(MAY_LOSE + "n2 (lost), n3 (lost)");
  }

  @Test
  void jointMembershipNeedsAQuorumOfBothHalves() {
    String[] joint = {"n1", "n2:LEAVING", "n3", "n4:JOINING"};
    left.log("n1", "0@0 9@1").members(joint);
    left.log("n2", "0@0 8@1");
    assertThat(verdict("n3", "n4")).isEqualTo(MAY_LOSE + "n3 (lost), n4 (lost)");

    left.log("n4", "0@0 2@1").onceHeld("9@1");

    assertThat(verdict("n3")).isEqualTo(KEEPS);
  }

  @Test
  void laterEntriesAreAProbableLossUnlessAQuorumLacksThem() {
    left.log("n1", "0@0 63@1");
    left.log("n2", "0@0 60@1").onceHeld("68@1");
    assertThat(verdict("n3"))
        .isEqualTo(
            "g probably loses writes: it ends at 63@1, but n2's log had at least 5 more entries");

    left.log("n3", "0@0 2@1").onceHeld("63@1");

    assertThat(verdict()).isEqualTo(KEEPS);
  }

  @Test
  void entriesOfADeposedLeaderAreNoLoss() {
    left.log("n1", "0@0 40@1");
    left.log("n2", "0@0 7@1 10@2");

    assertThat(verdict("n3")).isEqualTo(KEEPS);
  }

  @Test
  void laterTermThatCommittedEntriesHaveOverwrittenIsNoLoss() {
    left.log("n1", "0@0 4@1 5@3");
    left.add(BACKUP, "n1", "9@2");

    assertThat(verdict("n2", "n3")).isEqualTo(MAY_LOSE + "n2 (lost), n3 (lost)");
  }

  @Test
  void damagedEntriesOfAnArchiveOverruleAQuorum() {
    left.log("n1", "0@0 9@1");
    left.log("n2", "0@0 9@1");
    left.add(ARCHIVE, "n1", "5@1").onceHeld("12@1");

    assertThat(verdict("n3")).contains("probably loses", "n1's archive", "3 more entries");
  }

  @Test
  void conflictingCommittedEntryOverrulesAQuorum() {
    left.log("n1", "0@0 5@1 20@3").committed("20@3");
    left.log("n2", "0@0 5@1 20@3").committed("20@3");
    left.add(BACKUP, "n1", "8@2");

    assertThat(verdict("n3")).contains("probably loses", "had committed other entries");
  }

  @Test
  void groupThatIsLeftAloneIsJudgedByTheWorstLeaderThatItCanElect() {
    left.log("n1", "0@0 7@1");
    left.log("n2", "0@0 7@1").with(Flag.OPEN_ENDED);
    left.log("n3", "0@0 9@1");

    assertThat(left.text()).contains("leaves g alone at 9@1");
    assertThat(verdict()).startsWith("g probably loses writes: it ends at 7@1, but n3's log");
  }

  @Test
  void databaseWithoutMembersHasThoseOfItsBootstrapRecord() {
    left.log("n1", "0@0 3@1").onceHeld("9@1").withTrueId();
    left.log("n2", "0@0 3@1").onceHeld("9@1").withTrueId();
    left.add(DATABASE, "n1", "9@1").withTrueId().members();

    assertThat(verdict("n3")).isEqualTo(KEEPS);
  }

  @Test
  void databaseDoesNotTakeTheMembersOfAnotherBootstrapRecord() {
    left.log("n1", "0@0 3@1").onceHeld("3@1").members("n1");
    left.add(DATABASE, "n1", "9@1").members();

    assertThat(verdict())
        .isEqualTo(MAY_LOSE + "n1 (damaged log), those members that no file names");
  }

  @Test
  void groupThatAnEarlierPlanReplacedNeverKeepsEveryWrite() {
    left.replacements.add(new Replacement(GROUP, OLD_ID, new EntryId(5, 1), 1_000_001));
    left.log("n1", "0@0 5@1");
    left.log("n2", "0@0 5@1");
    left.accepted.add(GROUP);

    assertThat(verdict("n3")).isEqualTo(MAY_LOSE + "those that ran the group of an earlier plan");
  }

  @Test
  void choiceBetweenTwoHistoriesNeverKeepsEveryWrite() {
    left.log("n1", "0@0 5@1").members("n1");
    left.log("n2", "0@0 9@2").members("n2").ofNewGroup();
    left.bootstrapIds.add(OLD_ID);
    assertThat(verdict()).contains("probably loses writes: it lacks entries of n2's log");

    left.bootstrapIds.clear();
    left.bootstrapIds.add(NEW_ID);

    assertThat(verdict()).isEqualTo(MAY_LOSE + "n1 (ignored log)");
  }

  @Test
  void planEndsWithTheCountsAndSkippedGroupHasNoVerdict() {
    left.log("n1", "0@0 5@1").members("n1");
    left.log("n1", "0@0 5@1").ofGroup("h").ofNewGroup();
    left.log("n1", "0@0 5@1").ofGroup("i").members("n2").withTrueId().with(Flag.DEPARTED);

    assertThat(left.text("n2", "n3"))
        .contains("i is skipped")
        .endsWith(
            """
            verdict g keeps every acknowledged write
            verdict h may lose writes that only these hosts had: n2 (lost), n3 (lost)
            in total 1 group keeps every acknowledged write, 1 group may lose writes
            """);
  }

  private String verdict(String... lost) {
    Plan plan = left.plan(lost);
    assertThat(plan.refusals()).isEmpty();
    assertThat(plan.warnings()).noneMatch(warning -> warning.contains("lose"));
    assertThat(plan.verdicts()).hasSize(1);
    return plan.verdicts().getFirst().toString();
  }
}
