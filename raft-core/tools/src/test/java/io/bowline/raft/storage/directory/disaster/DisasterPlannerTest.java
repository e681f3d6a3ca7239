package io.bowline.raft.storage.directory.disaster;

import static io.bowline.raft.storage.directory.disaster.Disaster.GROUP;
import static io.bowline.raft.storage.directory.disaster.Disaster.NEW_ID;
import static io.bowline.raft.storage.directory.disaster.Disaster.OLD_ID;
import static io.bowline.raft.storage.directory.disaster.Source.Kind.ARCHIVE;
import static io.bowline.raft.storage.directory.disaster.Source.Kind.BACKUP;
import static io.bowline.raft.storage.directory.disaster.Source.Kind.DATABASE;
import static io.bowline.raft.storage.directory.disaster.Source.Kind.LOG;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Follows the order of the rules in docs/design/disaster.md.
class DisasterPlannerTest {
  private final Disaster left = new Disaster();

  @Test
  void mistypedChoicesAreRefused() {
    left.log("n1", "0@0 5@1");
    left.accepted.add(GroupId.of("h"));
    left.bootstrapIds.add(NEW_ID);

    assertThat(left.text("n1", "n2", "n3"))
        .contains("n1 has a report, so it is not lost")
        .contains("no report has a file of group h")
        .contains("no report has the bootstrap ID " + NEW_ID);
  }

  @Test
  void twoReportsOfOneDirectoryAreRefused() {
    left.log("n1", "0@0 5@1");
    Report report = left.reports().getFirst();

    Plan plan = DisasterPlanner.plan(List.of(report, report), left.plan("n2", "n3").choices());

    assertThat(plan.refusals()).singleElement().asString().contains("several reports");
  }

  @Test
  void backupThatIsGivenUnderAnotherGroupsNameIsRefused() {
    left.log("n1", "0@0 5@1").ofGroup("h");
    left.add(BACKUP, "n1", "4@1");

    assertThat(left.plan("n2", "n3").refusals())
        .singleElement()
        .asString()
        .contains("n1's backup /n1/BACKUP is reported for g", "n1's log of h", "--backup");
  }

  @Test
  void misnamedBackupFromBeforeARecoveryIsRefusedToo() {
    left.log("n1", "0@0 5@1 6@2 9@3").recoveredAt("6@2").ofGroup("h");
    left.add(BACKUP, "n1", "4@1");

    assertThat(left.text("n2", "n3")).contains("REFUSED n1's backup /n1/BACKUP is reported for g");
  }

  @Test
  void planDoesNotDependOnTheOrderOfTheReports() {
    left.log("n1", "0@0 5@1").onceHeld("6@1");
    left.log("n2", "0@0 5@1").onceHeld("6@1");
    Plan plan = left.plan("n3");
    List<Report> reversed = new ArrayList<>(left.reports());
    Collections.reverse(reversed);

    assertThat(DisasterPlanner.plan(reversed, plan.choices())).isEqualTo(plan);
  }

  @Test
  void unrelatedHistoriesNeedTheOperatorsChoice() {
    left.log("n1", "0@0 50@1");
    left.log("n2", "0@0 5@2").ofNewGroup();
    assertThat(left.text("n3")).contains("REFUSED g has several bootstrap IDs");

    left.bootstrapIds.add(OLD_ID);

    assertThat(left.text("n3")).contains("recovers g on n1", "g ignores n2's log at 5@2");
  }

  @Test
  void groupThatHasRunSinceItsRecoveryOutdatesTheOldOne() {
    left.add(DATABASE, "n1", "30@1");
    left.log("n3", "0@0 5@1 6@2 15@3").recoveredAt("6@2").onceHeld("16@3");

    assertThat(left.text())
        .contains(
            "from n3's log at 15@3", "g ignores n1's database at 30@1", "recovery did not keep");
  }

  @Test
  void logThatAnEarlierPlanLeftOutIsRefusedOnlyIfItHasMoreThanThatPlanKept() {
    left.replacements.add(new Replacement(GROUP, OLD_ID, new EntryId(33, 1), 1_000_001));
    left.log("n3", "33@1 34@1000001 35@1000002").ofNewGroup().members("n3");
    left.log("n1", "0@0 33@1");
    assertThat(left.text()).contains("leaves g alone at 35@1000002", "warning g ignores n1's log");

    left.log("n2", "0@0 44@1").onceHeld("45@1");
    assertThat(left.text()).contains("REFUSED g loses writes", "--bootstrap-id " + OLD_ID);

    left.bootstrapIds.add(OLD_ID);
    assertThat(left.text()).contains("from n2's log at 44@1", "g ignores n3's log");
  }

  @Test
  void shorterLogThatARecoveryLeftOutIsRefusedOnlyIfItHasALaterTerm() {
    left.log("n1", "0@0 5@1 35@2 36@9 37@10").recoveredAt("36@9");
    left.log("n2", "0@0 15@1");
    assertThat(left.text()).contains("g ignores n2's log", "g keeps every acknowledged write");

    left.log("n3", "0@0 5@1 15@3");
    assertThat(left.text()).contains("REFUSED g loses writes: it ignores n3's log at 15@3");

    left.accepted.add(GROUP);
    assertThat(left.text()).contains("g probably loses writes: it lacks entries of n3's log");
  }

  @Test
  void backupBeyondWhatASecondRecoveryKeptDoesNotReplaceTheGroup() {
    left.log("n3", "0@0 5@1 6@4 8@5").recoveredAt("21@2").recoveredAgainAt("6@4");
    left.add(BACKUP, "n3", "15@1");

    assertThat(left.text())
        .contains("leaves g alone at 8@5", "g ignores n3's backup")
        .contains("g probably loses writes: it lacks entries of n3's backup");
  }

  @Test
  void databaseFromBeforeARecoveryStillContinuesTheRecoveredLog() {
    left.log("n3", "3@1 5@1 6@2 7@3").recoveredAt("6@2").with(Flag.NEEDS_DATABASE);
    left.add(DATABASE, "n3", "4@1");

    assertThat(left.text()).contains("leaves g alone").doesNotContain("warning");
  }

  @Test
  void stateThatARecoveryDidNotKeepProvesNothingInTheNewGroup() {
    left.log("n3", "0@0 10@1 11@3 50@4").recoveredAt("11@3").onceHeld("51@4");
    left.add(BACKUP, "n3", "8@2");

    assertThat(left.text()).contains("from n3's log at 50@4\n");
  }

  @Test
  void groupThatAnEarlierPlanRestoredOutdatesTheOldOneOnlyInTheSkippedTerms() {
    left.replacements.add(new Replacement(GROUP, OLD_ID, new EntryId(50, 1), 1_000_001));
    left.log("n1", "0@0 50@1").with(Flag.MOVED_ASIDE);
    left.log("n2", "0@0 2@1").ofNewGroup();
    assertThat(left.text("n3")).contains("several bootstrap IDs");

    left.add(DATABASE, "n1", "60@1000002").ofNewGroup();

    assertThat(left.text("n3")).contains("restores g on n1, from n1's database at 60@1000002");
  }

  @Test
  void memberWithoutAReportMustBeLost() {
    left.log("n1", "0@0 5@1").members("n1", "n2", "n3", "n4:LEARNER");

    assertThat(left.plan("n2", "n3").refusals()).singleElement().asString().contains("--lost n4");
  }

  @Test
  void archiveNamesTheMembersIfNoLogIsLeft() {
    left.add(ARCHIVE, "n9", "20@1");

    assertThat(left.plan("n1", "n2").refusals()).singleElement().asString().contains("--lost n3");
  }

  @Test
  void oldBackupAsksForNoFormerMember() {
    left.log("n1", "0@0 20@1");
    left.add(BACKUP, "n1", "5@1").members("n1", "n7");

    assertThat(left.plan("n2", "n3").refusals()).isEmpty();
  }

  @Test
  void shorterLogOfAHigherTermWins() {
    left.log("n1", "0@0 40@1").onceHeld("40@1");
    left.log("n2", "0@0 7@1 10@2").committed("10@2");

    assertThat(left.text("n3")).contains("from n2's log at 10@2").doesNotContain("warning");
  }

  @Test
  void committedEntryBeatsAHigherTerm() {
    left.log("n1", "0@0 4@1 5@3");
    left.add(BACKUP, "n1", "9@2");

    assertThat(left.text("n2", "n3")).contains("restores g on n1, from n1's backup");
  }

  @Test
  void intactMajorityIsLeftAloneAndItsDamagedReplicaIsMovedAside() {
    left.log("n1", "0@0 9@1").committed("9@1");
    left.log("n2", "0@0 7@1");
    left.log("n3", "0@0 3@1").onceHeld("9@1");

    assertThat(left.text())
        .contains("leaves g alone at 9@1, because it has a majority on [n1, n2]")
        .contains("moves aside [n3's log at 3@1]")
        .doesNotContain("warning", "old voters");
  }

  @Test
  void majorityThatLacksOnlyAnUncommittedEntryIsLeftAlone() {
    left.log("n1", "0@0 9@1");
    left.log("n2", "0@0 9@1");
    left.log("n4", "0@0 10@1");

    assertThat(left.text("n3"))
        .contains("leaves g alone at 9@1, because it has a majority on [n1, n2]")
        .contains("g keeps every acknowledged write");
  }

  @Test
  void groupThatAnEarlierPlanReplacedIsLeftAloneUnaskedOnlyIfItsSuccessorHasNotRun() {
    left.replacements.add(new Replacement(GROUP, OLD_ID, new EntryId(5, 1), 1_000_001));
    left.log("n1", "0@0 5@1");
    left.log("n2", "0@0 5@1");
    assertThat(left.text("n3")).contains("REFUSED g may lose writes: an earlier plan has replaced");

    left.log("n3", "0@0 5@1").onceHeld("5@1").inTerm(1_000_001);

    assertThat(left.text()).contains("leaves g alone", "verdict g may lose writes");
  }

  @Test
  void voterThatReportsANewAddressIsNamed() {
    left.log("n1", "0@0 9@1").membersAt("n2", "old:1");
    left.log("n2", "0@0 9@1").membersAt("n2", "old:1");

    assertThat(left.plan("n3").warnings())
        .singleElement()
        .asString()
        .contains("knows n2 as old:1, not as n2:1", "members.md#change-an-address");
  }

  @Test
  void majorityIsNotLeftAloneIfOnlyALearnerHasACommittedEntry() {
    String[] members = {"n1", "n2", "n3", "n4:LEARNER"};
    left.log("n1", "0@0 7@1").members(members);
    left.log("n2", "0@0 7@1").members(members);
    left.log("n4", "0@0 9@1").members(members).committed("9@1");

    assertThat(left.text("n3")).contains("recovers g on n4");
  }

  @Test
  void votersAreNotLeftAloneIfSomeMajorityOfThemLacksACommittedEntry() {
    left.log("n1", "0@0 7@1");
    left.log("n2", "0@0 7@1");
    left.log("n3", "0@0 9@1").committed("9@1");

    assertThat(left.text()).contains("recovers g on n3");
  }

  @Test
  void oldCopyDoesNotCountTowardAMajority() {
    left.log("n1", "0@0 9@1");
    left.log("n2", "0@0 7@1");
    assertThat(left.text("n3")).contains("leaves g alone");

    left.peerStarts.put(Disaster.incarnation("n2").high(), new BootId(2, 99));

    assertThat(left.text("n3")).contains("recovers g on n1");
  }

  @Test
  void changingVotersNeedAMajorityOfBothSets() {
    String[] joint = {"n1", "n2:LEAVING", "n3", "n4:JOINING"};
    left.log("n1", "0@0 9@1").members(joint);
    left.log("n2", "0@0 9@1").members(joint).with(Flag.DEPARTED);

    assertThat(left.text("n3", "n4")).contains("recovers g on n1");
  }

  @Test
  void databaseAheadOfItsLogKeepsItsVoterFromStarting() {
    left.log("n1", "0@0 7@1");
    left.add(DATABASE, "n1", "9@1");
    left.log("n2", "0@0 9@1");

    assertThat(left.text("n3")).contains("recovers g on n2");
  }

  @Test
  void logTakesAnotherHostsDatabaseAndTheOldVotersAreNamed() {
    left.log("n2", "40@1 56@1").with(Flag.NEEDS_DATABASE);
    left.add(DATABASE, "n2", "56@1");
    left.log("n3", "50@1 62@1").with(Flag.NEEDS_DATABASE);

    assertThat(left.text("n1"))
        .contains("recovers g on n3, from n3's log at 62@1, with n2's database at 56@1")
        .contains("FIRST COPY n2:/db/g/it to n3:/db/g+incoming")
        .contains("g has no database on n3")
        .contains("old voters [n1, n2] could form a majority");
  }

  @Test
  void oldVotersAreNamedOnlyIfTheyCanFormAMajority() {
    left.log("n2", "0@0 5@1").onceHeld("7@1");
    left.log("n3", "0@0 7@1");

    assertThat(left.text("n1")).contains("recovers g on n3").doesNotContain("old voters");
  }

  @Test
  void logContinuesTheEntriesOfAnArchive() {
    left.log("n1", "50@1 62@1").with(Flag.NEEDS_DATABASE);
    left.add(ARCHIVE, "n1", "60@1");

    assertThat(left.text("n2", "n3")).contains("restores g on n1, from n1's log at 62@1, with");
  }

  @Test
  void databaseWithARestoreMarkerIsNotUsed() {
    left.log("n1", "0@0 7@1").with(Flag.RESTORING);
    left.add(DATABASE, "n1", "9@1").with(Flag.RESTORING);

    assertThat(left.text("n2", "n3")).contains("REFUSED g loses writes: it ends at 7@1");
  }

  @Test
  void newGroupSkipsAMillionTermsOrReachesTheMinimum() {
    left.log("n1", "0@0 7@4");
    assertThat(replacement("n2", "n3").term()).isEqualTo(1_000_004);

    left.minTerm = 5_000_000;

    assertThat(replacement("n2", "n3").term()).isEqualTo(5_000_000);
  }

  @Test
  void databaseWithoutItsLevelsTakesThoseOfItsGroupBeforeTheCommonOnes() {
    left.add(DATABASE, "n1", "9@1").members();
    assertThat(left.text()).contains("REFUSED g has no file that records its levels");

    left.levels.addAll(List.of(Choices.Levels.parse("1,1"), Choices.Levels.parse("g=3,2")));

    assertThat(replacement().initial().applicationLevel()).isEqualTo(2);
    assertThat(left.text()).contains("g has no file that names its members");
  }

  @Test
  void removedReplicaIsRecoveredOnlyIfItsGroupIsNamed() {
    left.log("n1", "0@0 7@1").members("n2", "n3").with(Flag.DEPARTED);
    assertThat(left.text("n2", "n3")).contains("g is skipped", "--group g");
    assertThat(left.plan("n2", "n3").decisions())
        .containsExactly(new Decision.Skip(GROUP, List.of()));

    left.named.add(GROUP);

    assertThat(left.text("n2", "n3")).contains("recovers g", "runs on no other host");
  }

  @Test
  void logWithoutAStateIsGivenUpOnlyIfTheOperatorAcceptsThat() {
    left.log("n1", "50@1 62@1").with(Flag.NEEDS_DATABASE);
    assertThat(left.text("n2", "n3")).contains("has reached index 50", "--accept-loss g");

    left.accepted.add(GROUP);

    assertThat(left.text("n2", "n3"))
        .contains(
            "GIVES UP g",
            "verdict g probably loses writes: it is given up, and n1's log had at least 62 entries");
  }

  @Test
  void refusalToGiveUpARestoredGroupOffersTheBackupOfTheEarlierOne() {
    left.replacements.add(new Replacement(GROUP, OLD_ID, new EntryId(20, 1), 1_000_001));
    left.log("n1", "50@1000002 62@1000002").ofNewGroup().with(Flag.NEEDS_DATABASE);
    left.add(BACKUP, "n1", "20@1");

    assertThat(left.text("n2", "n3"))
        .contains("To go back to n1's backup /n1/BACKUP at 20@1, add --bootstrap-id " + OLD_ID);
  }

  @Test
  void overwrittenEntriesThatARecoveryAppliesAreNamed() {
    left.log("n1", "0@0 16@1").committed("4@1");
    left.log("n2", "5@1 6@1 40@2").committed("40@2").with(Flag.NEEDS_DATABASE);
    left.accepted.add(GROUP);

    assertThat(left.text("n3"))
        .contains("g applies the entries 7 to 16, although the old group had overwritten them");
  }

  @Test
  void uncommittedEntriesBeforeACompactedLogOfALaterTermMayBeOverwritten() {
    left.log("n1", "0@0 16@1").committed("6@1");
    left.log("n2", "30@2 40@2").with(Flag.NEEDS_DATABASE);
    left.accepted.add(GROUP);

    assertThat(left.text("n3"))
        .contains("g applies the entries 7 to 16, although the old group may have overwritten");
  }

  @Test
  void unreadableFilesOfARebuildAreRefused() {
    left.log("n1", "0@0 7@1");
    left.add(LOG, "n1", "0@0").with(Flag.SET_ASIDE, Flag.UNREADABLE);

    assertThat(left.text("n2", "n3")).contains("REFUSED g may lose writes", "set aside");
  }

  @Test
  void conflictingCommittedEntriesAreRefused() {
    left.log("n1", "0@0 5@1 20@3").committed("20@3");
    left.add(BACKUP, "n1", "8@2");

    assertThat(left.text("n2", "n3")).contains("REFUSED g loses writes", "same bootstrap ID");
  }

  @Test
  void deposedLeadersLogWinsOnlyWithAWarningOverADamagedLogOfALaterTerm() {
    left.log("n1", "0@0 40@1");
    left.log("n2", "0@0 7@1").onceHeld("10@2");

    assertThat(left.text("n3"))
        .contains("from n1's log at 40@1")
        .contains("g probably loses writes: it ends at 40@1, but n2's log had reached term 2");
  }

  private Decision.Replace replacement(String... lost) {
    return (Decision.Replace) left.plan(lost).decisions().getFirst();
  }
}
