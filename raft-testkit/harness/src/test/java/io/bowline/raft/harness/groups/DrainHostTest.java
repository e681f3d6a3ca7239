package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.RaftAdmin;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.HostDrain;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.TransferOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests [RaftHost#drain] on simulated hosts, whose groups have quiesced.
class DrainHostTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, 6);

  /// Returns the leader of [DamageCluster#GROUP].
  private Machine start() {
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    cluster.simulation.run(TIMEOUT);
    return cluster.leader(GROUP);
  }

  private HostDrain drain(Machine machine) {
    return cluster.get(() -> machine.host().drain(TIMEOUT, _ -> {}));
  }

  private static long ledGroups(Machine machine) {
    return machine.host().groups().values().stream().filter(RaftNode::isLeader).count();
  }

  private RaftAdmin leaderAdmin() {
    return cluster.leader(GROUP).node(GROUP).admin();
  }

  private void assertNeverLeads(Machine machine) {
    for (int step = 0; step < 3_000; step++) {
      assertThat(ledGroups(machine)).isZero();
      cluster.simulation.run(Duration.ofMillis(20));
    }
  }

  @Test
  void spreadsLeadershipsOverTheOtherHostsAndIsSafeToRepeat() {
    cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, 40);
    Machine drained = start();
    List<Long> before = cluster.machines.stream().map(DrainHostTest::ledGroups).toList();
    List<Integer> progress = new ArrayList<>();

    HostDrain result =
        cluster.get(() -> drained.host().drain(TIMEOUT, now -> progress.add(now.drained())));

    assertThat(result).isEqualTo(new HostDrain(true, 40, Map.of()));
    assertThat(progress).hasSizeGreaterThan(2).isSorted().endsWith(40);
    assertThat(ledGroups(drained)).isZero();
    assertThat(cluster.machines)
        .filteredOn(machine -> ledGroups(machine) > before.get(machine.slot))
        .hasSize(2);
    assertThat(drain(drained)).isEqualTo(result);
    cluster.awaitHealthy();
  }

  @Test
  void transfersPrioritiesAndTheBalancerAvoidTheHostUntilItIsUndrained() {
    cluster.hostOptions = RaftHost.Builder::balanceLeaders;
    Machine drained = start();
    assertThat(drain(drained).isDone()).isTrue();
    cluster.simulation.run(TIMEOUT);
    RaftAdmin admin = leaderAdmin();

    assertThat(
            cluster.get(
                () -> admin.change(List.of(new MemberChange.Describe(drained.id, 9, List.of())))))
        .isInstanceOf(MembershipOutcome.Done.class);
    assertThat(cluster.get(() -> admin.transfer(drained.id)))
        .isInstanceOf(TransferOutcome.Refused.class)
        .asString()
        .contains("declines leadership");
    assertNeverLeads(drained);

    cluster.simulation.run(() -> drained.host().undrain());
    cluster.await(
        "leaderships return", () -> drained.node(GROUP).isLeader() && ledGroups(drained) > 1);
  }

  @Test
  void otherVoterWinsTheElectionsAfterALeaderCrashes() {
    Machine drained = start();
    assertThat(drain(drained).isDone()).isTrue();
    cluster.simulation.run(TIMEOUT);

    cluster.leader(GROUP).crash();

    assertNeverLeads(drained);
    cluster.groups.keySet().forEach(group -> cluster.write(group, "after the crash"));
  }

  @Test
  void drainedHostIsElectedIfOnlyItHasTheLogAndThenHandsOver() {
    Machine drained = start();
    assertThat(drain(drained).isDone()).isTrue();
    Machine leader = cluster.leader(GROUP);
    Machine outdated = cluster.machines.get(3 - drained.slot - leader.slot);
    outdated.crash();
    cluster.write(GROUP, "missed by one voter");

    leader.crash();
    outdated.start();

    cluster.await("the other voter takes over", () -> outdated.node(GROUP).isLeader());
    cluster.write(GROUP, "nothing was lost");
  }

  @Test
  void lastHostKeepsLeadingUntilAnotherIsUndrained() {
    start();
    assertThat(cluster.machines.stream().map(machine -> drain(machine).isDone()))
        .containsExactly(true, true, false);
    cluster.awaitHealthy();
    cluster.simulation.run(TIMEOUT);
    assertThat(ledGroups(cluster.machines.get(2))).isEqualTo(6);

    Machine first = cluster.machines.get(0);
    cluster.simulation.run(() -> first.host().undrain());

    cluster.await("all leaderships move", () -> ledGroups(first) == 6);
  }

  @Test
  void drainedLearnerCanBePromoted() {
    Machine drained = start();
    assertThat(drain(drained).isDone()).isTrue();
    cluster.awaitHealthy();
    RaftAdmin admin = leaderAdmin();

    assertThat(cluster.get(() -> admin.demote(drained.id)))
        .isInstanceOf(MembershipOutcome.Done.class);
    assertThat(cluster.get(() -> admin.promote(drained.id)))
        .isInstanceOf(MembershipOutcome.Done.class);
  }

  @Test
  void drainCoversGroupsThatOpenLaterAndEndsWithTheProcess() {
    cluster.machines.forEach(Machine::boot);
    Machine drained = cluster.machines.getFirst();
    assertThat(drain(drained)).isEqualTo(new HostDrain(true, 0, Map.of()));
    cluster.machines.forEach(Machine::open);
    assertNeverLeads(drained);

    drained.start();
    cluster.awaitHealthy();
    cluster.simulation.run(TIMEOUT);

    RaftAdmin admin = leaderAdmin();
    assertThat(cluster.get(() -> admin.transfer(drained.id)))
        .isInstanceOf(TransferOutcome.Done.class);
  }

  @Test
  void soleVoterIsReportedAndUndrainEndsTheWait() {
    cluster = new DamageCluster(1, Layout.GROUP_DIRECTORY, 1, 1);
    Machine only = start();
    assertThatThrownBy(() -> only.host().drain(Duration.ZERO, _ -> {}).join())
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("timeout");
    assertThat(drain(only).problems()).containsEntry(GROUP, "this host is the only voter");
    cluster.write(GROUP, "still served");

    HostDrain interrupted =
        cluster.get(() -> {
          CompletableFuture<HostDrain> call = only.host().drain(Duration.ofDays(1), _ -> {});
          only.host().undrain();
          return call;
        });

    assertThat(interrupted.isDone()).isFalse();
  }
}
