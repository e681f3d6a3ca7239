package io.bowline.raft.cli.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GroupChurnTrackerTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  private final SurveyFixture cluster = SurveyFixture.threeVoters();
  private final GroupChurnTracker tracker = new GroupChurnTracker();

  private Set<String> transientGroups() {
    return tracker.update(cluster.survey());
  }

  private void recreateWithoutLeader() {
    NODES.forEach(node -> cluster.replica(node).setFounding("new").clearMayFail());
  }

  @Test
  void newLeaderlessGroupIsTransientForTenSurveys() {
    assertThat(transientGroups()).isEmpty();
    recreateWithoutLeader();

    for (int survey = 0; survey < 10; survey++) {
      assertThat(transientGroups()).containsExactly("g");
    }
    assertThat(transientGroups()).isEmpty();
  }

  @Test
  void oldGroupIsTransientOnlyOnceMostReplicasAreDestroyed() {
    assertThat(transientGroups()).isEmpty();
    cluster.host("n1").clearGroups();
    assertThat(transientGroups()).isEmpty();
    cluster.host("n2").clearGroups();
    assertThat(transientGroups()).containsExactly("g");
  }

  @Test
  void newGroupWithAFailedVoterIsNotTransient() {
    assertThat(transientGroups()).isEmpty();
    recreateWithoutLeader();

    cluster.silent.add("n2");
    assertThat(transientGroups()).isEmpty();
    cluster.silent.clear();
    cluster.close("n2", "no space");
    assertThat(transientGroups()).isEmpty();
  }

  @Test
  void groupIsNotNewBecauseItsHostsWereSilent() {
    cluster.silent.addAll(NODES);
    assertThat(transientGroups()).isEmpty();
    cluster.silent.clear();
    cluster.replica("n1").clearMayFail();
    assertThat(transientGroups()).isEmpty();
  }
}
