package io.bowline.raft.cli.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.proto.GroupView;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Tests how `doctor` and `groups` describe where replicas are stored.
class PlacementDiagnosisTest {
  private SurveyFixture cluster = SurveyFixture.threeVoters();

  private String findings() {
    return String.join(
        "\n",
        ClusterDiagnosis.of(cluster.survey()).findings().stream().map(Finding::text).toList());
  }

  private List<String> notes() {
    return ClusterDiagnosis.of(cluster.survey()).notes().stream().map(Finding::text).toList();
  }

  private GroupSummary row() {
    return GroupSummary.rows(cluster.survey()).getFirst();
  }

  @Test
  void ledGroupIsHealthyMovingOrDegraded() {
    assertThat(row().state()).isEqualTo("healthy");
    cluster.replica("n1").getAutopilotBuilder().addAllVoters(List.of("n1", "n2", "n4"));
    assertThat(row().state()).isEqualTo("moving");
    cluster.silent.add("n3");
    assertThat(row().state()).isEqualTo("degraded");
    assertThat(row().serving()).containsExactly("n1", "n2");
  }

  @Test
  void groupThatNoHostCanOpenIsReported() {
    List.of("n1", "n2", "n3").forEach(node -> cluster.close(node, "100% broken"));

    assertThat(findings()).contains("n1 cannot open group g: 100% broken", "n3 cannot open");
    assertThat(row().state()).isEqualTo("leaderless");
    assertThat(row().closed()).containsExactly("n1", "n2", "n3");
  }

  @Test
  void groupThatTheApplicationKeepsClosedIsOnlyANote() {
    cluster.host("n1").getInventoryBuilder().addClosedBuilder().setGroup("h");

    assertThat(findings()).isEmpty();
    assertThat(notes()).containsExactly("n1 stores, but has not opened, group h");
  }

  @Test
  void closedMajorityIsNeitherOrphanedNorRecovered() {
    cluster.close("n1", "broken");
    cluster.close("n2", "broken");

    assertThat(row().state()).isEqualTo("leaderless");
    assertThat(findings()).contains("not open on n1, n2").doesNotContain("bowline disaster");
  }

  @Test
  void orphanGetsADestroyCommandOnlyIfTheOtherHostsHaveKeptTheRootGroup() {
    GroupView orphan = cluster.replica("n3").build();
    for (String node : List.of("n1", "n2", "n3")) {
      cluster.replica(node).setGroup("root");
      cluster.host(node).getInventoryBuilder().addRootGroups("root");
    }
    cluster.host("n3").addGroups(orphan.toBuilder());
    assertThat(findings())
        .containsSubsequence("bowline disaster", "admin destroy n3 --group g --confirm f");

    cluster.replica("n2").setFounding("").setIncarnation("new").clearMembers();
    assertThat(findings())
        .contains("g is orphaned", "bowline disaster")
        .doesNotContain("--confirm");

    cluster.host("n1").clearGroups();
    cluster.host("n2").clearGroups();
    assertThat(findings()).contains("root is orphaned").doesNotContain("--confirm");
  }

  @Test
  void leftoverIsOrphanedOnlyIfTheOtherHostsShowThatTheyLackIt() {
    cluster.host("n1").clearGroups();
    cluster.host("n2").clearGroups();
    assertThat(row().state()).isEqualTo("orphaned");
    assertThat(findings()).contains("group g is orphaned", "bowline disaster");

    cluster.silent.add("n2");
    assertThat(row().state()).isEqualTo("leaderless");
  }

  @Test
  void hostsWithoutTheRootGroupAreReported() {
    cluster = new SurveyFixture("VOTER", "VOTER", "VOTER", "LEARNER");
    cluster.host("n1").getInventoryBuilder().addRootGroups("g").putZones("n5", "");
    cluster.host("n4").clearGroups().getInventoryBuilder().putZones("n1", "");

    assertThat(findings().lines())
        .allMatch(line -> line.contains("no replica of the root group g: start or restart"))
        .map(line -> line.substring(0, 2))
        .containsExactly("n4", "n5");
  }

  @Test
  void removedReplicaIsNotPromisedAReplacement() {
    cluster.replica("n1").getAutopilotBuilder();
    cluster.replica("n3").getAutopilotBuilder();
    cluster
        .replica("n3")
        .setIncarnation("old")
        .setTroubleCode("removed")
        .setTrouble("the node was removed from its group");

    assertThat(findings()).contains("cannot rejoin").doesNotContain("Autopilot replaces");
  }

  @Test
  void zoneNoteAsksForVotersWhenThreeZonesAreListed() {
    cluster.host("n1").getInventoryBuilder().putAllZones(Map.of("n1", "a", "n2", "b", "n3", "c"));
    cluster.replica("n1").removeMembers(2).removeMembers(1);

    assertThat(findings()).contains("has only one voter");
    assertThat(notes()).singleElement().asString().contains("zone a", "spread the voters");
  }

  @Test
  void zoneThatHoldsAMajorityIsANote() {
    var inventory = cluster.host("n1").getInventoryBuilder();
    inventory.putAllZones(Map.of("n1", "", "n2", "", "n3", ""));
    assertThat(notes()).isEmpty();
    inventory.putAllZones(Map.of("n1", "a", "n2", "b", "n3", "c"));
    assertThat(notes()).isEmpty();

    inventory.putZones("n3", "b");
    assertThat(notes()).singleElement().asString().contains("loss of zone b would stop group g");
    inventory.putZones("n3", "");
    assertThat(notes()).singleElement().asString().contains("n3 is listed without a zone");
    assertThat(findings()).isEmpty();
  }

  @Test
  void evenNumberOfVotersIsANote() {
    cluster = new SurveyFixture("VOTER", "VOTER", "VOTER", "VOTER");

    assertThat(notes()).singleElement().asString().contains("voters of group g is even");
  }

  @Test
  void groupThatIsStoredTwiceIsReportedWithItsRemedy() {
    cluster.host("n3").getInventoryBuilder().addDuplicateGroups("g");

    assertThat(findings()).contains("several host directories", "admin destroy n3 --group g");
  }
}
