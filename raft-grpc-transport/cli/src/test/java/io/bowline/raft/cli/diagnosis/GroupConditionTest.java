package io.bowline.raft.cli.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

class GroupConditionTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  /// Returns the condition of three voters without a leader, after changing each node's report.
  private static GroupCondition condition(BiConsumer<String, GroupView.Builder> change) {
    Survey survey = new Survey(NODES.stream().map(id -> answer(id, change)).toList());
    return new GroupCondition(survey, Objects.requireNonNull(survey.groups().get("g")));
  }

  private static Survey.Answer answer(String id, BiConsumer<String, GroupView.Builder> change) {
    GroupView.Builder group =
        GroupView.newBuilder().setGroup("g").setFounding("f").setSnapshotIndex(90).setApplied(95);
    NODES.forEach(member ->
        group
            .addMembersBuilder()
            .setId(member)
            .setRole("VOTER")
            .getReplicationBuilder()
            .setAlive(true));
    change.accept(id, group);
    return new Survey.Answer(
        id + ":1", HostView.newBuilder().setNode(id).addGroups(group).build(), "", 0);
  }

  @Test
  void groupServesWithoutAFollowerOnlyIfTheOtherVotersAreHealthy() {
    BiConsumer<String, GroupView.Builder> led =
        (id, view) -> {
          if (id.equals("n1")) {
            view.setMayFail(1);
          }
        };
    GroupCondition sick =
        condition(led.andThen((id, view) -> view.setTrouble(id.equals("n2") ? "behind" : "")));
    GroupCondition joint =
        condition(led.andThen((_, view) -> view.getMembersBuilder(1).setRole("LEAVING")));

    assertThat(condition(led).servesWithout("n3")).isTrue();
    assertThat(condition(led).servesWithout("n1")).as("the leader").isFalse();
    assertThat(condition((_, _) -> {}).servesWithout("n3")).as("no leader").isFalse();
    assertThat(sick.servesWithout("n2")).isTrue();
    assertThat(sick.servesWithout("n3")).isFalse();
    assertThat(joint.servesWithout("n3")).isFalse();
  }

  @Test
  void voterWithACorruptDatabaseCannotStandInForAnother() {
    GroupCondition group =
        condition((id, view) -> {
          if (id.equals("n1")) {
            view.setMayFail(1).addFailuresBuilder().setWork("backup");
          } else if (id.equals("n2")) {
            view.addFailuresBuilder().setWork("database_read");
          }
        });

    assertThat(group.servesWithout("n3")).isFalse();
    assertThat(group.servesWithout("n2")).isTrue();
  }

  @Test
  void missingLeaderIsExplainedByLostDatabasesOnlyIfTheyAreLost() {
    GroupCondition intact = condition((_, view) -> view.setDatabaseBytes(1));
    GroupCondition lost =
        condition((id, view) -> view.setDatabaseBytes(0).setApplied(id.equals("n3") ? 95 : 0));

    assertThat(intact.describeNoLeader().text()).doesNotContain("database");
    assertThat(lost.describeNoLeader().text()).contains("databases of n1, n2 ", "#copy-a-database");
  }

  @Test
  void lostMajorityNamesOnlyVotersAndSaysWhichHostsRunEmpty() {
    List<Survey.Answer> answers = new ArrayList<>();
    answers.add(answer("n1", (_, view) -> view.addMembersBuilder().setId("n4").setRole("LEARNER")));
    for (String empty : List.of("n2", "n3", "n4")) {
      answers.add(
          new Survey.Answer(empty + ":1", HostView.newBuilder().setNode(empty).build(), "", 0));
    }
    Survey survey = new Survey(answers);

    assertThat(new GroupCondition(survey, survey.groups().get("g")).describeNoLeader().text())
        .contains("is orphaned", "n2 at", "which runs without this replica")
        .doesNotContain("n4");
  }
}
