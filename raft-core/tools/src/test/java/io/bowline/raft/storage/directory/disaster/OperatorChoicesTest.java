package io.bowline.raft.storage.directory.disaster;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests the plans for outvoted states, for a named replica, and for a dropped entry.
class OperatorChoicesTest {
  private final Disaster left = new Disaster();

  private void addOutvoted(String node) {
    left.log(node, "4@1 9@1").with(Flag.OUTVOTED, Flag.NEEDS_DATABASE);
    left.add(Kind.DATABASE, node, "9@1").with(Flag.OUTVOTED);
  }

  private void addHalted(String... nodes) {
    List.of(nodes).forEach(node -> left.log(node, "0@0 9@1").haltedAt(7));
    left.stopBefore = new EntryId(7, 1);
  }

  @Test
  void backupBeatsAnOutvotedDatabase() {
    addOutvoted("n3");
    left.add(Kind.BACKUP, "n3", "5@1");

    assertThat(left.text("n1", "n2"))
        .contains("restores g on n3, from n3's log at 9@1, with n3's backup");
  }

  @Test
  void outvotedStateIsUsedOnlyIfTheOperatorAcceptsOrNamesIt() {
    addOutvoted("n3");
    assertThat(left.text("n1", "n2"))
        .contains("REFUSED", "outvoted", "--from n3", "--accept-loss g");

    left.from = NodeId.of("n3");
    assertThat(left.text("n1", "n2"))
        .contains("recovers g on n3", "warning g continues from the state of an outvoted");

    left.from = null;
    left.accepted.add(Disaster.GROUP);
    assertThat(left.text("n1", "n2"))
        .contains("recovers g on n3", "warning g continues from the state of an outvoted");
  }

  @Test
  void fullSnapshotOfAnOutvotedLogCountsEvenBesideARightDatabase() {
    left.log("n3", "4@1 9@1").with(Flag.OUTVOTED);
    left.add(Kind.DATABASE, "n2", "6@1");

    assertThat(left.text("n1")).contains("REFUSED", "outvoted");
  }

  @Test
  void outvotedLogWithoutASnapshotIsReplayed() {
    left.log("n3", "0@0 9@1").with(Flag.OUTVOTED);
    left.add(Kind.DATABASE, "n3", "9@1").with(Flag.OUTVOTED);

    assertThat(left.text("n1", "n2")).contains("recovers g on n3, from n3's log at 9@1\n");
  }

  @Test
  void namedReplicaReplacesAWrongMajorityWithItsOwnState() {
    for (String node : List.of("n1", "n2")) {
      left.log(node, "0@0 9@1");
      left.add(Kind.DATABASE, node, "9@1");
    }
    addOutvoted("n3");
    left.add(Kind.ARCHIVE, "n3", "9@1");
    left.from = NodeId.of("n3");

    assertThat(left.text())
        .contains("recovers g on n3, from n3's log at 9@1, with n3's database at 9@1")
        .contains("g keeps every acknowledged write", "old voters [n1, n2]");
  }

  @Test
  void namedReplicasBackupBeatsAReplayOfItsLog() {
    left.log("n3", "4@1 9@1");
    left.add(Kind.BACKUP, "n3", "8@1");
    left.from = NodeId.of("n3");

    assertThat(left.text("n1", "n2"))
        .contains("restores g on n3, from n3's log at 9@1, with n3's backup");
  }

  @Test
  void namedHistoryIsKeptOnceTheLossOfTheOtherIsAccepted() {
    left.log("n1", "0@0 4@1 6@2").committed("6@2");
    left.log("n2", "0@0 4@1 9@3").committed("9@3");
    left.log("n3", "0@0 4@1 9@3").committed("9@3");
    left.from = NodeId.of("n1");
    assertThat(left.text())
        .contains("REFUSED", "n2's log at 9@3 is not used")
        .doesNotContain("lags");

    left.accepted.add(Disaster.GROUP);
    assertThat(left.text())
        .contains("recovers g on n1, from n1's log at 6@2", "probably loses writes");
  }

  @Test
  void namedNodeWithoutUsableFilesIsRefusedAndNeverGivesTheGroupUp() {
    left.log("n1", "0@0 9@1");
    left.log("n2", "4@1 9@1").with(Flag.NEEDS_DATABASE);
    left.accepted.add(Disaster.GROUP);

    for (String node : List.of("n2", "typo")) {
      left.from = NodeId.of(node);
      assertThat(left.text("n3")).contains("REFUSED g cannot continue from the files of " + node);
    }
  }

  @Test
  void dropsFromTheLongestLogAndKeepsEveryAcknowledgedWrite() {
    addHalted("n1", "n3");
    left.log("n2", "0@0 9@1 11@2").haltedAt(7);
    left.add(Kind.ARCHIVE, "n1", "8@1");

    assertThat(left.text())
        .contains("recovers g on n2 up to 6@1, from n2's log at 11@2")
        .contains("DROPS the entries 7 to 11 of g", "g keeps every acknowledged write");
  }

  @Test
  void entryInAnyMembersDatabaseIsNeverDropped() {
    addHalted("n1", "n2", "n3");
    left.add(Kind.DATABASE, "n3", "7@1");
    left.accepted.add(Disaster.GROUP);

    assertThat(left.text())
        .contains("REFUSED g cannot stop before 7@1, because n3's database at 7@1 has applied");
  }

  @Test
  void lostFencedOrEarlierReportedMemberFailsTheProof() {
    addHalted("n1");
    left.log("n2", "0@0 9@1").haltedAt(7).with(Flag.FENCED);
    assertThat(left.text("n3")).contains("REFUSED", "n2 is fenced", "no report has the log of n3");

    left.log("n3", "0@0 9@1").haltedAt(7).inFirstVersion();
    assertThat(left.text()).contains("REFUSED", "n3 was reported by an earlier release");
  }

  @Test
  void overwrittenEntryDoesNotHideTheLogThatReplacedIt() {
    addHalted("n1");
    left.log("n2", "0@0 5@1 6@2").haltedAt(7);
    left.log("n3", "0@0 5@1 6@2").haltedAt(7);

    assertThat(left.text()).contains("REFUSED g loses writes", "log at 6@2");
  }

  @Test
  void entryThatNoMemberHasReachedIsRefused() {
    addHalted("n1", "n2");
    left.log("n3", "0@0 5@1");
    left.stopBefore = new EntryId(8, 1);
    left.accepted.add(Disaster.GROUP);

    assertThat(left.text())
        .contains("REFUSED g cannot stop before 8@1", "n1 has not applied index 7");
  }

  @Test
  void membersThatMissedACommitDoNotMoveTheHalt() {
    left.log("n1", "0@0 9@1").haltedAt(6);
    left.log("n2", "0@0 9@1").haltedAt(6);
    left.stopBefore = new EntryId(7, 1);
    left.accepted.add(Disaster.GROUP);
    assertThat(left.text("n3")).contains("DROPS the entries 7 to 9");

    addHalted("n3");
    assertThat(left.text()).contains("DROPS the entries 7 to 9", "keeps every acknowledged write");
  }

  /// An earlier plan has dropped the entries 7 to 9, and its new group has run on n1.
  private void addGroupAfterADrop() {
    left.replacements.add(new Replacement(Disaster.GROUP, Disaster.OLD_ID, new EntryId(6, 1), 50));
    left.log("n1", "0@0 6@1 7@50 47@51").recoveredAt("7@50");
    left.log("n1", "0@0 9@1").haltedAt(7).with(Flag.MOVED_ASIDE);
  }

  @Test
  void repeatedDropIsRefusedOnceTheNewGroupHasRun() {
    addGroupAfterADrop();
    addHalted("n2", "n3");
    String remedy = "plan without --stop-before";
    assertThat(left.text()).containsOnlyOnce("REFUSED").contains(remedy);

    left.accepted.add(Disaster.GROUP);
    assertThat(left.text()).containsOnlyOnce("REFUSED").contains(remedy);

    left.bootstrapIds.add(Disaster.OLD_ID);
    assertThat(left.text()).containsOnlyOnce("REFUSED").contains(remedy);

    left.bootstrapIds.clear();
    left.stopBefore = null;
    assertThat(left.text()).contains("leaves g alone at 47@51", "discard every write since");
  }

  @Test
  void newGroupThatInheritedTheEntryCanDropIt() {
    left.log("n1", "0@0 7@1 8@50 9@51").recoveredAt("8@50");
    left.log("n1", "0@0 9@1").haltedAt(7).with(Flag.MOVED_ASIDE);
    left.stopBefore = new EntryId(7, 1);
    left.accepted.add(Disaster.GROUP);

    assertThat(left.text()).contains("DROPS the entries 7 to 9");
  }

  @Test
  void doubtAboutAnEarlierPlansFolderSaysWhatToDoWithIt() {
    addGroupAfterADrop();
    left.from = NodeId.of("n1");

    assertThat(left.text())
        .contains("g may lose writes", "n1 (ignored log", "move its disaster+CODE folders away");
  }

  @Test
  void namedReplicaThatLagsIsToldToCatchUp() {
    left.log("n1", "0@0 49@1");
    left.log("n2", "0@0 49@1");
    left.log("n3", "0@0 9@1");
    left.from = NodeId.of("n3");

    assertThat(left.text())
        .containsSubsequence("REFUSED", "n3 lags", "equal applied indexes", "--accept-loss g");
  }

  @Test
  void entryToDropNeedsExactlyOneGroup() {
    addHalted("n1", "n2", "n3");
    left.log("n1", "0@0 9@1").ofGroup("other").ofNewGroup();
    assertThat(left.text()).contains("REFUSED --stop-before names an entry of one group");

    left.named.add(Disaster.GROUP);
    assertThat(left.text()).contains("DROPS");
  }
}
