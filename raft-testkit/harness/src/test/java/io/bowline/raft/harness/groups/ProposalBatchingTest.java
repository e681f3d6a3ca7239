package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftNode;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.Transport;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Counts the replication messages of a simulated host that leads several busy groups.
class ProposalBatchingTest {
  private static final int GROUPS = 8;
  private static final int FOLLOWERS = 2;
  private static final Duration WRITE_INTERVAL = Duration.ofNanos(50_000);

  private final DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, GROUPS);
  private final Machine leader = cluster.machines.getFirst();
  private final List<GroupId> groups = List.copyOf(cluster.groups.keySet());
  private final Map<GroupId, Integer> appends = new TreeMap<>();
  private final Map<GroupId, List<CompletableFuture<Outcome<Long>>>> writes = new TreeMap<>();

  @BeforeEach
  void leadAllGroupsFromOneHost() {
    cluster.transportWrapper = this::countingAppends;
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    for (GroupId group : groups) {
      RaftNode<String, Long> node = cluster.leader(group).node(group);
      cluster.get(() -> node.admin().transfer(leader.id));
    }
    cluster.awaitHealthy();
    appends.clear();
  }

  private Transport countingAppends(Transport delegate) {
    return (Transport)
        Proxy.newProxyInstance(
            Transport.class.getClassLoader(),
            new Class<?>[] {Transport.class},
            (_, method, args) -> {
              if (method.getName().equals("send") && args[2] instanceof Message.AppendEntries) {
                appends.merge((GroupId) args[0], 1, Integer::sum);
              }
              return method.invoke(delegate, args);
            });
  }

  private void write(List<GroupId> targets, int times) {
    for (int i = 0; i < times; i++) {
      for (GroupId group : targets) {
        var calls = writes.computeIfAbsent(group, _ -> new ArrayList<>());
        cluster.simulation.run(() -> calls.add(leader.node(group).propose("w" + calls.size())));
      }
      cluster.simulation.run(WRITE_INTERVAL);
    }
  }

  private List<Outcome<Long>> outcomes(GroupId group) {
    var calls = writes.getOrDefault(group, List.of());
    cluster.await("all writes end", () -> calls.stream().allMatch(CompletableFuture::isDone));
    return calls.stream().map(CompletableFuture::join).toList();
  }

  private List<Long> committedReplies(GroupId group) {
    return outcomes(group).stream()
        .filter(Outcome.Committed.class::isInstance)
        .map(outcome -> ((Outcome.Committed<Long>) outcome).reply())
        .toList();
  }

  @Test
  void busyGroupsReplicateAtLeastEightWritesPerRoundInOrder() {
    write(groups, 200);

    for (GroupId group : groups) {
      assertThat(committedReplies(group)).hasSize(200).isSorted();
      assertThat(appends.get(group)).isLessThanOrEqualTo(FOLLOWERS * 200 / 8);
    }
  }

  @Test
  void fewBusyGroupsPipelineEveryWrite() {
    write(groups.subList(0, 3), 5);

    assertThat(appends).containsEntry(GROUP, FOLLOWERS * 5);
  }

  @Test
  void loneWriteIsSentAtOnceWhileOtherGroupsAreBusy() {
    write(groups.subList(1, GROUPS), 20);
    write(List.of(GROUP), 1);

    assertThat(appends).containsEntry(GROUP, FOLLOWERS);
  }

  @Test
  void heldWritesGetTrueOutcomesAcrossALeadershipTransfer() {
    long before = cluster.acknowledged(GROUP);
    write(groups, 5);
    cluster.get(() -> leader.node(GROUP).admin().transfer(cluster.machines.get(1).id));

    assertThat(outcomes(GROUP)).noneMatch(Outcome.Unknown.class::isInstance);
    cluster.write(GROUP, "after the transfer");
    assertThat(cluster.acknowledged(GROUP)).isEqualTo(before + committedReplies(GROUP).size() + 1);
  }

  @Test
  void heldWritesEndWhenTheQuorumIsLost() {
    write(groups, 2);
    cluster.machines.subList(1, 3).forEach(Machine::crash);
    write(groups, 2);

    assertThat(outcomes(GROUP)).hasSize(4).last().isNotInstanceOf(Outcome.Committed.class);
  }
}
