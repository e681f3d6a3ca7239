package io.bowline.raft.storage.disaster;

import static io.bowline.raft.storage.disaster.Disaster.GROUP;
import static io.bowline.raft.storage.disaster.Disaster.NEW_ID;
import static io.bowline.raft.storage.disaster.Disaster.OLD_ID;
import static io.bowline.raft.storage.disaster.Source.Kind.ARCHIVE;
import static io.bowline.raft.storage.disaster.Source.Kind.BACKUP;
import static io.bowline.raft.storage.disaster.Source.Kind.DATABASE;
import static io.bowline.raft.storage.disaster.Source.Kind.LOG;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.StartPair;
import io.bowline.raft.storage.disaster.Report.Replacement;
import io.bowline.raft.storage.disaster.Source.Flag;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Follows the order of the rules in docs/design/disaster.md. */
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
    Report report = left.reports().get(0);

    Plan plan = DisasterPlanner.plan(List.of(report, report), left.plan("n2", "n3").choices());

    assertThat(plan.refusals()).singleElement().asString().contains("several reports");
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
        .contains("from n3's log at 15@3", "g loses writes: it ignores n1's database at 30@1");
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
  void majorityThatLacksTheLastEntryOfAnotherLogIsLeftAloneWithAWarning() {
    left.log("n1", "0@0 9@1");
    left.log("n2", "0@0 9@1");
    left.log("n4", "0@0 10@1");

    assertThat(left.text("n3"))
        .contains("leaves g alone at 9@1, because it has a majority on [n1, n2]")
        .contains("g may lose writes: [n1, n2] can elect a leader without");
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

    left.peerStarts.put(Disaster.incarnation("n2").high(), new StartPair(2, 99));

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
        .contains("old voters [n2, n3]", "old voters [n1]");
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

    assertThat(left.text("n2", "n3")).contains("GIVES UP g", "warning g loses writes");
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
        .contains("g may lose writes: it ends at 40@1, but n2's log at 7@1 once reached index 10");
  }

  @Test
  void corruptDatabaseWarnsOfALossOnlyIfItsLogIsDamagedToo() {
    Disaster.Files log = left.log("n1", "0@0 7@1");
    left.add(DATABASE, "n1", "0@0").with(Flag.UNREADABLE);
    assertThat(left.text("n2", "n3")).doesNotContain("lose");

    log.onceHeld("7@1");

    assertThat(left.text("n2", "n3")).contains("g may lose writes: n1's database is damaged");
  }

  private Decision.Replace replacement(String... lost) {
    return (Decision.Replace) left.plan(lost).decisions().get(0);
  }
}
