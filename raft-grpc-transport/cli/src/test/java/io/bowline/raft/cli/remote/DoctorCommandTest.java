package io.bowline.raft.cli.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.cli.diagnosis.SurveyFixture;
import io.bowline.raft.grpc.Survey;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests that `doctor` reports the checks that it could not make.
class DoctorCommandTest {
  private final SurveyFixture cluster = SurveyFixture.threeVoters();

  @Test
  void namesOnlyTheMemberThatWasNeverQueried() {
    cluster.silent.add("n2");
    Survey survey = new Survey(cluster.survey().answers().subList(0, 2));

    assertThat(new DoctorCommand().missedChecks(survey))
        .singleElement()
        .asString()
        .startsWith("n3 was not checked");
  }

  @Test
  void namesTheNodeThatAnswersAtAMembersAddress() {
    cluster.host("n3").setNode("N3").clearGroups();

    assertThat(new DoctorCommand().missedChecks(cluster.survey()))
        .singleElement()
        .asString()
        .contains("n3 was not checked", "'N3' answers", "n3:1");
  }

  @Test
  void hostsWithoutAnOpenGroupAreAFindingOnlyUnderAutopilot() {
    List.of("n1", "n2", "n3").forEach(node -> cluster.host(node).clearGroups());
    assertThat(new DoctorCommand().missedChecks(cluster.survey())).isEmpty();

    cluster.host("n1").getInventoryBuilder().putZones("n1", "");

    assertThat(new DoctorCommand().missedChecks(cluster.survey()))
        .singleElement()
        .asString()
        .contains("has opened its root group", "[root_missing]");
  }

  @Test
  void groupThatTheComparisonMissedIsAFinding() {
    DoctorCommand doctor = new DoctorCommand();
    Survey survey = cluster.survey();
    assertThat(doctor.missedChecks(survey)).isEmpty();

    doctor.comparesState = true;

    assertThat(doctor.missedChecks(survey))
        .singleElement()
        .asString()
        .startsWith("the state of group g was not compared: n1, n2, n3");
    assertThat(doctor.missedChecks(new Survey(List.of())))
        .singleElement()
        .asString()
        .startsWith("no group was checked");
  }
}
