package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftNode;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests how autopilot treats hosts that lead separate groups of one name.
class SeparateGroupsTest {
  private static final String WARNING = "a separate group";
  private static final String RUNBOOK = "founding.md#nodes-have-different-bootstrap-ids";

  private final List<String> warnings = new ArrayList<>();
  private AutopilotCluster cluster;

  @ParameterizedTest
  @EnumSource
  void noGroupServesAfterAnImportOnThreeHosts(Layout layout) {
    create(layout);
    formAlone(1, 2, 3);
    cluster.start(1, 2, 3);

    cluster.run(5);
    assertRefuseClients(1, 2, 3);
    assertThat(warnings).hasSize(3).allMatch(text -> text.contains(RUNBOOK));
    for (int host = 1; host <= 3; host++) {
      assertThat(blocker(host)).contains(WARNING, RUNBOOK);
      assertThat(cluster.status(host).membership().members()).hasSize(1);
    }
    cluster.run(60);
    assertThat(warnings).hasSize(6);

    cluster.host(3).crash();
    cluster.run(30);
    assertRefuseClients(1, 2);

    cluster.wipe(3);
    cluster.start(3);
    cluster.run(30);
    assertRefuseClients(1, 2);
    assertThat(cluster.host(3).node(GROUP).leader()).as("no group adds n3").isNull();

    cluster.wipe(2);
    cluster.start(2);
    cluster.awaitMembers("n1 n2 n3");
    cluster.awaitReady(1);
    cluster.hosts.write(GROUP, "resumed");
  }

  @Test
  void onlyTheOldMajorityServesBesideARestoredHost() {
    create(Layout.GROUP_DIRECTORY);
    cluster.form();
    cluster.hosts.machines.forEach(Machine::crash);
    restoreAlone(1);
    cluster.start(1, 2, 3);

    cluster.run(10);

    assertRefuseClients(1);
    int leader = cluster.host(2).node(GROUP).isLeader() ? 2 : 3;
    assertThat(write(leader)).isInstanceOf(Outcome.Committed.class);
    assertThat(cluster.status(leader).service().troubleCode()).isEmpty();
    assertThat(cluster.hosts.get(cluster.host(1).node(GROUP).admin()::snapshot))
        .isInstanceOf(SnapshotOutcome.Taken.class);

    // The restored host does not resume while the old group has no leader for a moment.
    cluster.start(leader);
    for (int second = 0; second < 15; second++) {
      cluster.run(1);
      assertRefuseClients(1);
    }
  }

  @Test
  void restoredHostStaysSuspendedWhileTheOldGroupLacksALeader() {
    create(Layout.GROUP_DIRECTORY);
    cluster.form();
    restoreAlone(3);
    cluster.start(3);
    cluster.run(10);

    cluster.host(2).crash();
    cluster.run(30);
    assertRefuseClients(3);

    // Either side may forget the conflict, because the other one remembers it.
    for (int host : new int[] {3, 1}) {
      cluster.start(host);
      cluster.run(30);
      assertRefuseClients(3);
    }

    cluster.host(1).crash();
    cluster.run(30);
    assertRefuseClients(3);

    cluster.start(1, 2);
    cluster.awaitReady(1);
    cluster.awaitReady(2);
    assertRefuseClients(3);
  }

  @Test
  void groupWithAQuorumServesBesideALeftoverWhileAVoterIsDown() {
    create(Layout.GROUP_DIRECTORY);
    cluster.form();
    restoreAlone(4);
    cluster.list(1, 2, 3, 4);
    cluster.start(4);
    cluster.run(10);

    cluster.host(3).crash();
    cluster.run(30);

    assertThat(List.of(write(1), write(2))).anyMatch(Outcome::hasReply);
    assertRefuseClients(4);
  }

  @Test
  void leftoverAddsNoEmptyHostEvenIfItHearsFromThatHostFirst() {
    create(Layout.GROUP_DIRECTORY);
    cluster.form();
    restoreAlone(4);
    cluster.list(1, 2, 3, 4, 5);
    for (int old = 0; old < 3; old++) {
      cluster.hosts.network.block(old, 3, true);
      cluster.hosts.network.block(old, 4, true);
    }
    cluster.start(4, 5);
    cluster.run(4);
    for (int old = 0; old < 3; old++) {
      cluster.hosts.network.block(old, 3, false);
    }
    cluster.run(30);

    assertRefuseClients(4);
    assertThat(cluster.status(4).membership().members()).hasSize(1);

    cluster.hosts.network.heal();
    cluster.awaitReady(5);
    assertThat(cluster.status(5).membership().members()).hasSize(4);
  }

  @Test
  void recoveredGroupServesAndGrowsBesideLeaderlessOldMembers() throws IOException {
    create(Layout.HOST_DIRECTORY);
    cluster.settings = config -> config.withVoters(5);
    cluster.list(1, 2, 3, 4, 5);
    cluster.start(4, 5);
    cluster.form();
    cluster.run(5);
    List.of(1, 4, 5).forEach(host -> cluster.host(host).crash());
    cluster.run(10);
    assertThat(new SimulatedDisaster(cluster.hosts).run(cluster.host(1)))
        .contains("recovers " + GROUP);

    cluster.start(1);
    cluster.run(30);
    assertThat(write(1).hasReply()).isTrue();

    cluster.wipe(4);
    cluster.start(4);
    cluster.awaitMembers("n1 (n4)");
    assertThat(blocker(2)).contains(WARNING);
  }

  /// Stops a host, and replaces its data with a group of its own.
  private void restoreAlone(int host) {
    Machine restored = cluster.host(host);
    cluster.hosts.hostOptions = _ -> {};
    cluster.wipe(host);
    restored.boot();
    restored.attempt(() -> restored.builder(GROUP).bootstrap(only(host)));
    cluster.hosts.await("the new group has a leader", restored.node(GROUP)::isLeader);
    restored.crash();
  }

  private void assertRefuseClients(int... hosts) {
    for (int host : hosts) {
      RaftNode<String, Long> node = cluster.host(host).node(GROUP);
      assertThat(write(host)).asString().contains("NotServed", RUNBOOK);
      assertThat(cluster.hosts.get(() -> node.read("q"))).asString().contains("NotServed");
      assertThat(cluster.status(host).service().troubleCode()).contains("separate_group");
    }
  }

  private Outcome<Long> write(int host) {
    return cluster.hosts.get(() -> cluster.host(host).node(GROUP).propose("w"));
  }

  @Test
  void followerWarnsTooUntilTheOtherGroupIsGone() {
    create(Layout.GROUP_DIRECTORY);
    formAlone(1, 3);
    cluster.start(1, 2);
    cluster.awaitMembers("n1 (n2)");
    cluster.start(3);
    cluster.run(40);
    assertThat(blocker(2)).startsWith("n3 ").contains(WARNING);

    cluster.wipe(3);
    cluster.start(3);
    cluster.awaitMembers("n1 n2 n3");
    warnings.clear();
    cluster.run(120);

    assertThat(warnings).isEmpty();
    assertThat(blocker(1) + blocker(2) + blocker(3)).isEmpty();
  }

  @Test
  void hostsThatWaitToBeAddedDoNotSuspectTheLeader() {
    create(Layout.GROUP_DIRECTORY);
    formAlone(1);
    cluster.start(1);
    cluster.host(1).host().setAutopilotPaused(true);
    cluster.start(2, 3, 4);

    cluster.run(120);

    assertThat(cluster.members()).isEqualTo("n1");
    assertThat(warnings).isEmpty();
  }

  @Test
  void joiningHostDoesNotSuspectTheLeaderOfAnotherRootGroup() {
    GroupId second = GroupId.of("g1");
    create(Layout.GROUP_DIRECTORY, 2);
    cluster.hosts.stateMachines =
        (group, slot) -> new WithoutSnapshots(new HashingStateMachine(group, slot));
    formAlone(1);
    cluster.start(1);
    cluster.hosts.write(GROUP, "x".repeat(10_000));
    cluster.start(2, 3);
    for (Machine machine : cluster.hosts.machines.subList(0, 3)) {
      machine.attempt(() -> machine.builder(second).open());
    }
    cluster.run(15);
    assertThat(cluster.hosts.get(() -> cluster.host(1).node(second).admin().transfer(Names.id(1))))
        .isInstanceOf(TransferOutcome.Done.class);

    cluster.hosts.network.dropLargerThan(0, 3, 5_000); // n4 gets heartbeats, but not the log
    cluster.start(4);
    cluster.run(60);

    assertThat(cluster.members()).isEqualTo("n1 n2 n3 (n4)");
    assertThat(cluster.status(4).membership().members()).hasSize(1);
    assertThat(warnings).isEmpty();
  }

  @Test
  void transfersCrashesAndRemovalsRaiseNoWarning() {
    create(Layout.GROUP_DIRECTORY);
    cluster.form();
    for (int round = 0; round < 3; round++) {
      cluster.run(5);
      Machine old = cluster.hosts.leader(GROUP);
      Machine next = cluster.hosts.machines.get((old.slot + 1) % 3);
      assertThat(cluster.hosts.get(() -> old.node(GROUP).admin().transfer(next.id)))
          .isInstanceOf(TransferOutcome.Done.class);
      next.crash();
      cluster.run(40);
      cluster.start(next.slot + 1);
      cluster.awaitReady(next.slot + 1);
    }
    cluster.run(5);
    Machine leader = cluster.hosts.leader(GROUP);
    assertThat(
            cluster.hosts.get(
                () -> leader.node(GROUP).admin().remove(Names.id((leader.slot + 1) % 3))))
        .isInstanceOf(MembershipOutcome.Done.class);
    cluster.run(60);

    assertThat(warnings).isEmpty();
  }

  @Test
  void leaderlessReplicaOfAnotherBootstrapLeadsToTheRunbook() {
    create(Layout.GROUP_DIRECTORY);
    cluster.form();
    cluster.host(3).crash();
    cluster.host(1).crash();
    cluster.run(10);
    formAlone(4);
    cluster.list(2, 4, 5);
    cluster.start(4);

    cluster.run(20);

    assertThat(blocker(4)).contains("another bootstrap", RUNBOOK).doesNotContain("destroy");
    assertThat(cluster.hosts.get(() -> cluster.host(4).node(GROUP).read("q")))
        .isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void soleMembersAddressIsCorrectedWithoutAWarning() {
    create(Layout.GROUP_DIRECTORY);
    formAlone(1);
    cluster.host(1).moveTo("elsewhere:7000");
    cluster.lists[0] = "n1=elsewhere:7000\n" + AutopilotCluster.listOf(2, 3);
    cluster.start(1);

    cluster.run(20);

    assertThat(cluster.membership().address(Names.id(0))).isEqualTo("elsewhere:7000");
    assertThat(warnings).isEmpty();
  }

  private void create(Layout layout) {
    create(layout, 1);
  }

  private void create(Layout layout, int groups) {
    cluster = new AutopilotCluster(layout, groups);
    cluster.hosts.simulation.observe(
        new RunObserver() {
          @Override
          public void logged(long atNanos, String level, String text) {
            if (level.equals("WARN")
                && (text.contains(WARNING) || text.contains("stored address"))) {
              warnings.add(text);
            }
          }
        });
  }

  /// Gives each host a group of its own, as an import or a restore does, and stops the host.
  private void formAlone(int... hosts) {
    for (int host : hosts) {
      cluster.hosts.initialMembers = _ -> only(host);
      cluster.host(host).start();
      cluster.hosts.leader(GROUP).crash();
    }
  }

  private static Membership only(int host) {
    return Membership.of(Member.voter(Names.id(host - 1), Names.address(host - 1)));
  }

  private String blocker(int host) {
    return cluster.status(host).service().autopilot().orElseThrow().blockedBy().orElse("");
  }
}
