package io.bowline.raft.cli.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.MemberView;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// Triggers each `doctor` finding by changing one value in a healthy cluster's status.
class ClusterDiagnosisTest {
  private static HostView.Builder host(String id) {
    GroupView.Builder group =
        GroupView.newBuilder()
            .setGroup("g")
            .setIncarnation("of " + id)
            .setFounding("f")
            .putConfig("electionTimeout", "PT1S")
            .setUsableBytes(10L << 30);
    for (String member : List.of("n1", "n2", "n3")) {
      MemberView.Builder view =
          group.addMembersBuilder().setId(member).setRole("VOTER").setIncarnation("of " + member);
      if (id.equals("n1")) {
        view.getReplicationBuilder().setAlive(true);
      }
    }
    return HostView.newBuilder()
        .setCluster("shop")
        .setNode(id)
        .setVersion("1.0")
        .setCertificateDays(60)
        .addGroups(id.equals("n1") ? group.setMayFail(1) : group);
  }

  /// Returns the findings after applying `change` to the leader's status.
  private static List<String> findings(long clockAheadMillis, Consumer<HostView.Builder> change) {
    return diagnose(clockAheadMillis, change).findings().stream().map(Finding::text).toList();
  }

  private static ClusterDiagnosis diagnose(
      long clockAheadMillis, Consumer<HostView.Builder> change) {
    HostView.Builder leader = host("n1");
    change.accept(leader);
    return ClusterDiagnosis.of(
        new Survey(
            List.of(
                new Survey.Answer("a:1", leader.build(), "", clockAheadMillis),
                new Survey.Answer("b:1", host("n2").build(), "", 0),
                new Survey.Answer("c:1", host("n3").build(), "", 0))));
  }

  private static void assertHostFinding(String expected, Consumer<HostView.Builder> change) {
    assertThat(findings(0, change)).singleElement().asString().contains(expected);
  }

  private static void assertGroupFinding(String expected, Consumer<GroupView.Builder> change) {
    assertHostFinding(expected, host -> change.accept(host.getGroupsBuilder(0)));
  }

  private static void assertOnlyNote(String expected, Consumer<HostView.Builder> change) {
    ClusterDiagnosis diagnosis = diagnose(0, change);
    assertThat(diagnosis.findings()).isEmpty();
    assertThat(diagnosis.notes()).singleElement().asString().contains(expected);
  }

  @Test
  void normalStatesOfARollingUpgradeAreOnlyNotes() {
    assertOnlyNote("1.1 at feature level 0 on n1", host -> host.setVersion("1.1"));
    assertOnlyNote("application levels", host -> host.getGroupsBuilder(0).setApplicationLevel(2));
    assertOnlyNote(
        "PT1S on n2 and n3, PT5S on n1",
        host -> host.getGroupsBuilder(0).putConfig("electionTimeout", "PT5S"));
    assertOnlyNote(
        "raise-feature-level 3 --group ",
        host ->
            host.getGroupsBuilder(0).setDatabaseBytes(0).getSettingsBuilder().setFeatureLevel(2));
  }

  @Test
  void hostOlderThanPreview17IsAFindingWithARemedy() {
    for (String old : List.of("", "0.1.0-SNAPSHOT", "preview 7", "0.1.0-SNAPSHOT (preview 16)")) {
      assertThat(diagnose(0, host -> host.setVersion(old)).findings())
          .as(old)
          .singleElement()
          .satisfies(finding -> {
            assertThat(finding.code()).isEqualTo("version_too_old");
            assertThat(finding.text())
                .contains("older than preview 17 on n1,", "to preview 17 first", "stop all");
          });
    }
    for (String recent : List.of("0.1.0-SNAPSHOT (preview 17)", "preview 100", "2.0")) {
      assertOnlyNote("the versions differ", host -> host.setVersion(recent));
    }
  }

  @Test
  void levelThatEveryMemberSupportsIsANoteUntilItIsRaised() {
    SurveyFixture cluster = SurveyFixture.threeVoters();
    cluster.replica("n1").getSettingsBuilder().setApplicationLevel(1);
    List.of("n1", "n2", "n3").forEach(node -> cluster.replica(node).setApplicationLevel(2));
    assertThat(ClusterDiagnosis.of(cluster.survey()).notes())
        .singleElement()
        .asString()
        .contains("raise-application-level 2 --group ");
    assertThat(ClusterDiagnosis.of(cluster.survey()).findings()).isEmpty();

    cluster.silent.add("n3");
    assertThat(ClusterDiagnosis.of(cluster.survey()).notes()).isEmpty();
    cluster.silent.clear();
    cluster.replica("n1").getSettingsBuilder().setApplicationLevel(2);
    assertThat(ClusterDiagnosis.of(cluster.survey()).notes()).isEmpty();
  }

  @Test
  void hostThatWaitsForAutopilotIsToldThatTheLeaderRunsNone() {
    SurveyFixture cluster = SurveyFixture.threeVoters();
    cluster.replica("n1").clearAutopilot();
    cluster.replica("n3").setIncarnation("new").getAutopilotBuilder();
    cluster.replica("n1").removeMembers(2);

    assertThat(ClusterDiagnosis.of(cluster.survey()).findings())
        .map(Finding::text)
        .anyMatch(
            finding -> finding.contains("is not a member: the leader runs without autopilot"));
  }

  @Test
  void differentRepliesOfTwoVersionsAreOneFindingButNoDivergence() {
    assertGroupFinding(
        "n1 and n2 of group g run different versions of the service and differ in the replies",
        group ->
            group
                .setApplicationLevel(2)
                .putVersionDifferences("n2", "the replies")
                .putVersionDifferences("n3", "the replies"));
  }

  @Test
  void advisesFreeSpaceForADatabase() {
    assertGroupFinding(
        "provide at least 40",
        group -> group.setDatabaseBytes(20L << 30).getSettingsBuilder().setFeatureLevel(3));
  }

  @Test
  void reportsFailingWorkOfANodeThatServes() {
    assertGroupFinding(
        "n1 of group g: snapshot has been failing for 90 s (attempts: 4), last error: 100% full",
        group ->
            group
                .addFailuresBuilder()
                .setWork("snapshot")
                .setDurationMillis(90_500)
                .setAttempts(4)
                .setLastError("100% full"));
  }

  @Test
  void reportsAFailureThatAllGroupsOfAHostShareOnce() {
    assertThat(
            findings(
                0,
                host -> {
                  host.getGroupsBuilder(0).addFailuresBuilder().setWork("log_cleanup");
                  host.addGroups(host.getGroups(0).toBuilder().setGroup("h"));
                }))
        .singleElement()
        .asString()
        .startsWith("n1 of group g and 1 more: log_cleanup has been failing");
  }

  @Test
  void healthyClusterHasNoFindings() {
    assertThat(findings(100, _ -> {})).isEmpty();
  }

  @Test
  void reportsAHaltOfAllNodesOnceAndWithoutItsSymptoms() {
    List<Survey.Answer> answers = new ArrayList<>();
    for (String id : List.of("n1", "n2", "n3")) {
      HostView.Builder host = host(id);
      host.getGroupsBuilder(0)
          .setRole("HALTED")
          .clearMayFail()
          .setTrouble("the node has halted: apply failed");
      answers.add(new Survey.Answer(id + ":1", host.build(), "", 0));
    }

    assertThat(ClusterDiagnosis.of(new Survey(answers)).findings())
        .map(Finding::text)
        .singleElement()
        .asString()
        .startsWith("group g has halted on n1, n2, n3: apply failed");
  }

  @Test
  void doesNotAdviseRestartingAFencedNode() {
    String reason = "it is a restored copy; see docs/operations/copies.md";
    HostView.Builder host = host("n1");
    host.getGroupsBuilder(0).setRole("HALTED").setTrouble("the node has halted: " + reason);
    Survey survey = new Survey(List.of(new Survey.Answer("n1:1", host.build(), "", 0)));

    assertThat(ClusterDiagnosis.of(survey).findings())
        .map(Finding::text)
        .contains("group g has halted on n1: " + reason);
  }

  @Test
  void listsCauseBeforeSymptomAndAdvice() {
    assertThat(
            findings(
                2_500,
                host ->
                    host.getGroupsBuilder(0)
                        .setMayFail(0)
                        .setUsableBytes(0)
                        .setTrouble("no space")))
        .satisfiesExactly(
            finding -> assertThat(finding).contains("0 B free"),
            finding -> assertThat(finding).contains("is not serving"),
            finding -> assertThat(finding).contains("loses its quorum"),
            finding -> assertThat(finding).contains("clock"));
  }

  @Test
  void leftoverReplicaWithAHigherTermDoesNotSpeakForTheNewGroup() {
    HostView.Builder leftover = host("n3");
    GroupView.Builder old =
        leftover.getGroupsBuilder(0).setFounding("old").setTerm(9).setIncarnation("old n3");
    old.getMembersBuilderList().forEach(member -> member.setIncarnation("old " + member.getId()));
    HostView.Builder electing = host("n1");
    electing.getGroupsBuilder(0).clearMayFail();
    Survey survey =
        new Survey(
            List.of(
                new Survey.Answer("a:1", electing.build(), "", 0),
                new Survey.Answer("b:1", host("n2").build(), "", 0),
                new Survey.Answer("c:1", leftover.build(), "", 0)));

    assertThat(ClusterDiagnosis.of(survey).findings())
        .map(Finding::text)
        .noneMatch(finding -> finding.contains("recover") || finding.contains("admin replace"))
        .anyMatch(finding -> finding.startsWith("n3") && finding.contains("bootstrap ID old"));
  }

  @Test
  void reportsHostProblems() {
    assertThat(findings(-2_500, _ -> {}))
        .singleElement()
        .asString()
        .contains("clock of n1 is 2.5 s behind");
    assertHostFinding("expires in 3.0 days", host -> host.setCertificateDays(3));
    assertHostFinding("staging on n1", host -> host.setCluster("staging"));
  }

  @Test
  void databaseLossesOfOneMemberAreOnlyANote() {
    assertOnlyNote(
        "lost or healed 7 s ago (times since the start: 2)",
        host -> host.getGroupsBuilder(0).setDatabaseLosses(2).setDatabaseLossAgeMillis(7_000));
  }

  @Test
  void databaseLossesOfTwoMembersAreAFindingForAnHour() {
    SurveyFixture cluster = SurveyFixture.threeVoters();
    cluster.replica("n1").setDatabaseLosses(1);
    cluster.replica("n3").setDatabaseLosses(1).setDatabaseLossAgeMillis(3_599_000);
    assertThat(ClusterDiagnosis.of(cluster.survey()).findings())
        .singleElement()
        .asString()
        .contains("n1 and n3", "[database_losses_repeat]");

    cluster.replica("n3").setDatabaseLossAgeMillis(3_600_000);
    assertThat(ClusterDiagnosis.of(cluster.survey()).findings()).isEmpty();
  }

  @Test
  void reportsCorruptAndRepairedFiles() {
    assertHostFinding(
        "n1: /data/peers is corrupt",
        host -> host.getScrubBuilder().addProblems("/data/peers is corrupt"));
    assertHostFinding(
        "(2 files, 7 scrub passes)",
        host -> host.getScrubBuilder().setRepairedFiles(2).setPasses(7));
    assertThat(findings(0, host -> host.getScrubBuilder().setPasses(7))).isEmpty();
  }

  @Test
  void reportsGroupProblems() {
    assertGroupFinding("no leader", GroupView.Builder::clearMayFail);
    assertGroupFinding("one more of its 3 voters", group -> group.setMayFail(0));
    assertGroupFinding("two groups", group -> group.setFounding("another"));
    assertGroupFinding("100.0 MiB free", group -> group.setUsableBytes(100 << 20));
    assertGroupFinding("has not applied 200000", group -> group.setCommitIndex(200_000));
    assertGroupFinding("is not serving (it is stuck)", group -> group.setTrouble("it is stuck"));
  }

  @Test
  void reportsMemberProblems() {
    assertGroupFinding(
        "n2 of group g is not responding",
        group -> group.getMembersBuilder(1).getReplicationBuilder().setAlive(false));
    assertGroupFinding(
        "n2 of group g lags by",
        group -> group.getMembersBuilder(1).getReplicationBuilder().setLagBytes(1 << 30));
    assertGroupFinding(
        "n3 of group g is running but is not a member",
        group -> group.getMembersBuilder(2).setIncarnation("a lost one"));
  }

  @Test
  void reportsWrongStoredAddressOfALeaderlessNode() {
    assertGroupFinding(
        "n2 of group g answers at b:1 but is stored as b:9",
        group -> group.getMembersBuilder(1).setAddress("b:9"));
    assertThat(
            findings(
                0,
                host ->
                    host.getGroupsBuilder(0)
                        .setLeader("n1")
                        .getMembersBuilder(0)
                        .setAddress("alias:1")))
        .isEmpty();
  }

  /// Returns the findings if only the given node of three answers.
  private static List<String> findingsFromOutside(HostView.Builder reached) {
    List<Survey.Answer> answers = new ArrayList<>();
    for (MemberView.Builder member : reached.getGroupsBuilder(0).getMembersBuilderList()) {
      member.setAddress(member.getId() + ":1");
      if (!member.getId().equals(reached.getNode())) {
        answers.add(new Survey.Answer(member.getAddress(), null, "unknown host", 0));
      }
    }
    answers.add(new Survey.Answer("gateway:1", reached.build(), "", 0));
    return ClusterDiagnosis.of(new Survey(answers)).findings().stream().map(Finding::text).toList();
  }

  @Test
  void unreachableMembersAreNotReportedAsDownWhileOthersHearFromThem() {
    HostView.Builder follower = host("n2");
    follower.getGroupsBuilder(0).setLeader("n1");
    HostView.Builder leader = host("n1");
    leader.getGroupsBuilder(0).setLeader("n1");

    assertThat(String.join("\n", findingsFromOutside(follower)))
        .contains("n2 reports that n1 leads group g")
        .doesNotContain("recover", "has no leader");
    assertThat(findingsFromOutside(leader))
        .hasSize(2)
        .allMatch(finding -> finding.contains("check the route from this machine"));
    assertThat(findingsFromOutside(host("n2"))).anyMatch(one -> one.contains("bowline disaster"));
  }

  @Test
  void shortLivedCertificateIsJudgedByItsLifetime() {
    assertThat(findings(0, host -> host.setCertificateLifetimeDays(1).setCertificateDays(0.3)))
        .isEmpty();
    assertHostFinding(
        "expires in 2.4 hours", host -> host.setCertificateLifetimeDays(1).setCertificateDays(0.1));
    assertThat(findings(0, host -> host.setCertificateLifetimeDays(365).setCertificateDays(15)))
        .isEmpty();
  }
}
