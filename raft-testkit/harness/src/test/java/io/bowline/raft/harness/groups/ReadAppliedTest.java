package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftNode;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.transport.Transport;
import java.lang.reflect.Proxy;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests the request with which an archiver reads applied entries, on simulated hosts.
class ReadAppliedTest {
  private DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, 1);
  private int raftMessagesSent;

  private void start() {
    cluster.transportWrapper = this::counting;
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
  }

  private Transport counting(Transport real) {
    return (Transport)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Transport.class},
            (_, method, given) -> {
              raftMessagesSent += method.getName().equals("send") ? 1 : 0;
              return method.invoke(real, given);
            });
  }

  private Outcome<AppliedEntries> read(Machine machine, @Nullable FoundingId id, long first) {
    return cluster.get(() -> machine.node(GROUP).admin().readApplied(id, first));
  }

  private Outcome.Committed<AppliedEntries> read(Machine machine, long first) {
    return (Outcome.Committed<AppliedEntries>) read(machine, null, first);
  }

  @ParameterizedTest
  @EnumSource
  void everyMemberServesAllEntriesInBoundedReplies(Layout layout) {
    cluster = new DamageCluster(1, layout, 3, 1);
    start();
    for (int i = 0; i < 10; i++) {
      cluster.write(GROUP, "x".repeat(500_000));
    }
    cluster.awaitHealthy();

    for (Machine machine : cluster.machines) {
      EntryBatch first = read(machine, 1).reply().entries();
      Outcome.Committed<AppliedEntries> rest = read(machine, first.lastIndex() + 1);

      assertThat(first.firstIndex()).isOne();
      assertThat(first.byteLength()).isBetween(3L << 20, 4L << 20);
      assertThat(rest.reply().entries().firstIndex()).isEqualTo(first.lastIndex() + 1);
      assertThat(rest.reply().entries().lastIndex()).isEqualTo(rest.index());
      assertThat(read(machine, rest.index() + 1).reply().entries().isEmpty()).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource
  void compactedEntryGivesAnEmptyReply(Layout layout) {
    cluster = new DamageCluster(1, layout, 3, 1).startAndFill();
    Machine machine = cluster.machines.getFirst();
    cluster.get(machine.node(GROUP)::snapshot);
    cluster.simulation.run(Duration.ofSeconds(1));
    machine.start(); // empties the tail cache
    cluster.awaitHealthy();

    Outcome.Committed<AppliedEntries> compacted = read(machine, 1);

    assertThat(compacted.reply().entries().isEmpty()).isTrue();
    assertThat(read(machine, compacted.index()).reply().entries().isEmpty()).isFalse();
  }

  @Test
  void isolatedLeaderServesNoUncommittedEntryAndThenRefuses() {
    start();
    Machine leader = cluster.leader(GROUP);
    RaftNode<String, Long> node = leader.node(GROUP);
    long applied = read(leader, 1).index();
    cluster.machines.stream().filter(other -> other != leader).forEach(Machine::crash);
    cluster.simulation.run(() -> {
      var _ = node.propose("never committed");
    });
    cluster.simulation.run(Duration.ofMillis(20));

    assertThat(cluster.get(node::status).lastIndex()).isGreaterThan(applied);
    assertThat(read(leader, 1).reply().entries().lastIndex()).isEqualTo(applied);

    cluster.simulation.run(Duration.ofSeconds(10));
    assertThat(read(leader, null, 1)).extracting("refusal").isInstanceOf(Refusal.Unconfirmed.class);
  }

  @Test
  void otherBootstrapIdIsRefused() {
    start();
    Machine machine = cluster.machines.getFirst();
    FoundingId own = read(machine, 1).founding();
    FoundingId other = new FoundingId(1, 2);

    assertThat(read(machine, own, 1).hasReply()).isTrue();
    assertThat(read(machine, other, 1))
        .extracting("refusal")
        .isEqualTo(new Refusal.OtherFounding(other, own));
  }

  @Test
  void quiescentGroupStaysAsleepWhileItsReplicatedTimeAdvances() {
    start();
    cluster.simulation.run(Duration.ofSeconds(60));
    int messages = raftMessagesSent;

    for (Machine machine : cluster.machines) {
      AppliedEntries reply = read(machine, 1).reply();
      assertThat(Duration.ofNanos(reply.replicatedTime() - reply.entries().lastTime()))
          .isBetween(Duration.ofSeconds(59), Duration.ofSeconds(62));
    }
    cluster.simulation.run(Duration.ofSeconds(5));

    assertThat(raftMessagesSent).isEqualTo(messages);
  }
}
