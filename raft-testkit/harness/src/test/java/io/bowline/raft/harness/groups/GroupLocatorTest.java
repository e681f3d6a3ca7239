package io.bowline.raft.harness.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.engine.Names;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests clients whose only address is that of a host that is not a member of their group.
class GroupLocatorTest {
  private final AutopilotCluster cluster = new AutopilotCluster(Layout.HOST_DIRECTORY, 2);
  private final GroupId group = cluster.hosts.groups.keySet().stream().skip(1).toList().getFirst();

  @BeforeEach
  void formThreeVotersAndTwoUnlistedHosts() {
    cluster.settings = config -> config.withVoters(3);
    cluster.form().start(4, 5);
    cluster.awaitMembers("n1 n2 n3 (n4) (n5)");
    cluster.run(2);
  }

  @Test
  void clientFindsItsGroupWhileAVoterIsDown() {
    create();
    cluster.hosts.leader(group).crash();

    assertThat(write(clientOf(cluster.host(4)))).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void clientFindsAGroupThatIsOnNoneOfItsTargetHosts() {
    create();
    cluster.host(1).host().setAutopilotPaused(true);
    cluster.lists[3] = AutopilotCluster.listOf(4, 5) + ",absent=absent:1";
    cluster.run(3);

    assertThat(write(clientOf(cluster.host(4)))).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void clientFindsItsGroupThroughAHostWhoseReplicaNeverJoined() {
    create();
    cluster.host(4).join(group);

    assertThat(write(clientOf(cluster.host(4)))).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void unknownGroupIsRefusedAndFoundOnceItIsCreated() {
    RaftClient<String, Long> client = clientOf(cluster.host(4));
    assertNotServed(write(client));

    create();

    assertThat(write(client)).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void clientIsNotSentToAReplicaWithoutALeader() {
    create();
    cluster.host(1).crash();
    cluster.host(2).crash();
    cluster.run(15);

    assertNotServed(write(clientOf(cluster.host(4))));
  }

  private void create() {
    GroupAdmin admin = GroupAdmin.of(cluster.host(1).host(), Duration.ofSeconds(5));
    assertThat(cluster.hosts.get(() -> admin.create(group)).problems()).isEmpty();
    cluster.hosts.write(group, "first");
  }

  private RaftClient<String, Long> clientOf(Machine host) {
    return cluster.hosts.openClient(group, List.of(Names.address(host.slot)));
  }

  private Outcome<Long> write(RaftClient<String, Long> client) {
    return cluster.hosts.get(() -> client.submit("remote"));
  }

  private static void assertNotServed(Outcome<Long> outcome) {
    assertThat(outcome)
        .isInstanceOfSatisfying(
            Outcome.NotCommitted.class,
            refused -> assertThat(refused.refusal()).isInstanceOf(Refusal.NotServed.class));
  }
}
