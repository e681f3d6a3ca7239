package io.bowline.raft.harness.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.transport.Transport;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests what a replica costs when its host has missed the destruction of its group.
class LeftoverReplicaTest {
  private final AutopilotCluster cluster = new AutopilotCluster(Layout.HOST_DIRECTORY, 13);
  private long hostMessages;

  @Test
  void leftoverAddsNoMessagesBetweenIdleHosts() {
    cluster.settings = config -> config.withVoters(3);
    cluster.hosts.transportWrapper = this::countHostMessages;
    cluster.form();
    GroupAdmin admin = GroupAdmin.of(cluster.host(1).host(), Duration.ofSeconds(5));
    List<GroupId> placed = cluster.hosts.groups.keySet().stream().skip(1).toList();
    for (GroupId group : placed) {
      assertThat(cluster.hosts.get(() -> admin.create(group)).problems()).isEmpty();
      cluster.hosts.write(group, "first");
    }
    cluster.run(15);
    long withoutLeftover = hostMessagesInAMinute();

    GroupId group = placed.getFirst();
    FoundingId bootstrapId = cluster.leaderStatus(group).founding().founding();
    var reached = List.of(Names.id(0), Names.id(1));
    assertThat(cluster.hosts.get(() -> admin.destroy(group, bootstrapId, reached)).problems())
        .isEmpty();
    cluster.run(60);

    assertThat(cluster.host(3).runs(group)).isTrue();
    assertThat(hostMessagesInAMinute()).isLessThan(withoutLeftover * 11 / 10);
  }

  private long hostMessagesInAMinute() {
    hostMessages = 0;
    cluster.run(60);
    return hostMessages;
  }

  private Transport countHostMessages(Transport inner) {
    return (Transport)
        Proxy.newProxyInstance(
            Transport.class.getClassLoader(),
            new Class<?>[] {Transport.class},
            (_, method, args) -> {
              if (method.getName().equals("sendHostMessage")) {
                hostMessages++;
              }
              return method.invoke(inner, args);
            });
  }
}
