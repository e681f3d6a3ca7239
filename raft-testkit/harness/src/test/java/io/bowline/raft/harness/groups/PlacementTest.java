package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.AutopilotCluster.listOf;
import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupsOutcome;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.storage.directory.HostRenewal;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how autopilot creates, moves and destroys the replicas of placed groups.
class PlacementTest {
  private final AutopilotCluster cluster = new AutopilotCluster(Layout.HOST_DIRECTORY, 13);
  private final List<GroupId> placed = cluster.hosts.groups.keySet().stream().skip(1).toList();

  @BeforeEach
  void formTheRootGroup() {
    cluster.settings = config -> config.withVoters(3).withDropAfter(Duration.ofSeconds(20));
    cluster.form();
  }

  private GroupsOutcome<NodeId> create(GroupId group) {
    GroupAdmin admin = GroupAdmin.of(cluster.host(1).host(), Duration.ofSeconds(5));
    return cluster.hosts.get(() -> admin.create(group));
  }

  private void createAll() {
    for (GroupId group : placed) {
      assertThat(create(group).problems()).isEmpty();
      cluster.hosts.write(group, "first");
    }
  }

  /// Whether exactly the chosen hosts run the group's replicas, and all of them vote.
  private boolean isPlaced(GroupId group) {
    NodeStatus status = cluster.leaderStatus(group);
    List<NodeId> chosen = status.service().autopilot().orElseThrow().voters();
    List<NodeId> running =
        cluster.hosts.machines.stream().filter(one -> one.runs(group)).map(one -> one.id).toList();
    List<Member> members = status.membership().members();
    return running.equals(chosen)
        && members.stream().map(Member::id).toList().equals(chosen)
        && members.stream().allMatch(member -> member.role() == Member.Role.VOTER);
  }

  private void awaitPlacement() {
    cluster.run(2);
    for (GroupId group : placed) {
      cluster.hosts.await(group + " is placed", () -> isPlaced(group));
      cluster.hosts.write(group, "probe");
    }
  }

  @Test
  void destroyWithoutHostsRefusesTheRootGroup() {
    GroupAdmin admin = GroupAdmin.of(cluster.host(1).host(), Duration.ofSeconds(5));
    FoundingId bootstrapId = requireNonNull(cluster.leaderStatus(GROUP).founding().founding());

    GroupsOutcome<NodeId> outcome = cluster.hosts.get(() -> admin.destroy(GROUP, bootstrapId));

    assertThat(outcome.problems().keySet()).hasSize(3).allMatch(outcome::isRefused);
    assertThat(cluster.destroyed).isEmpty();
    createAll();
  }

  @Test
  void replicasSpreadToNewHostsAndLeaveARetiredOne() {
    createAll();
    cluster.start(4, 5);
    cluster.list(1, 2, 3, 4, 5);
    awaitPlacement();
    assertThat(cluster.host(5).host().groups()).hasSizeGreaterThan(4);

    cluster.list(1, 3, 4, 5);
    awaitPlacement();
    assertThat(cluster.host(2).host().groups()).containsOnlyKeys(GROUP);
  }

  @Test
  void hostThatWasDownDuringItsRetirementDestroysItsReplicasLater() {
    createAll();
    cluster.start(4);
    cluster.host(3).crash();
    cluster.list(1, 2, 4);
    awaitPlacement();

    cluster.start(3);
    cluster.run(1);
    cluster.hosts.await("n3 is empty", () -> cluster.host(3).host().groups().size() == 1);
  }

  @Test
  void renewedReplicaOfAMovedGroupIsDestroyedOnlyOnceTheGroupHasALeader() throws IOException {
    GroupId group = renewOnThirdHostAndMoveAway();
    cluster.host(2).crash();
    cluster.host(4).crash();

    cluster.start(3);
    cluster.run(90);
    assertThat(cluster.host(3).runs(group)).isTrue();
    assertThat(cluster.destroyed).isEmpty();

    cluster.start(2, 4);
    cluster.hosts.await("n3 has deleted its data", () -> cluster.destroyed.contains(group));
    assertThat(isPlaced(group)).isTrue();
  }

  @Test
  void renewedReplicaWithAnotherBootstrapIdIsKept() throws IOException {
    GroupId group = renewOnThirdHostAndMoveAway();
    FoundingId old = requireNonNull(cluster.leaderStatus(group).founding().founding());
    List.of(1, 2, 4).forEach(host -> cluster.host(host).crash());
    SimulatedDisaster disaster = new SimulatedDisaster(cluster.hosts);
    disaster.groups = Set.of(group);
    assertThat(disaster.run(cluster.host(1))).contains("recovers " + group);
    cluster.start(1, 3);
    cluster.run(90);

    assertThat(cluster.leaderStatus(group).founding().founding()).isNotEqualTo(old);
    assertThat(cluster.leaderStatus(group).membership().member(Names.id(2))).isNull();
    assertThat(cluster.host(3).runs(group)).isTrue();
    assertThat(cluster.destroyed).isEmpty();
  }

  /// Creates a group, stops and renews n3, and moves the group to n1, n2 and n4.
  private GroupId renewOnThirdHostAndMoveAway() throws IOException {
    GroupId group = placed.getFirst();
    assertThat(create(group).problems()).isEmpty();
    cluster.hosts.write(group, "first");
    cluster.start(4);
    cluster.host(3).crash();
    Path directory = cluster.hosts.directory(group);
    assertThat(
            HostRenewal.renew(
                cluster.host(3).disk.process(), directory, List.of(), new Prng(1), _ -> {}))
        .hasSize(2)
        .allMatch(result -> result.refusal() == null);
    cluster.list(1, 2, 4);
    cluster.hosts.await(group + " has moved", () -> isPlaced(group));
    cluster.run(2);
    return group;
  }

  @Test
  void replicasThatAFullDiskKeptFromBeingDestroyedAreDestroyedLater() {
    createAll();
    cluster.start(4);
    cluster.host(3).disk.full(true);
    cluster.list(1, 2, 4);
    awaitPlacement();
    assertThat(cluster.destroyed).isEmpty();

    cluster.host(3).disk.full(false);

    cluster.hosts.await("n3 has deleted its data", () -> cluster.destroyed.containsAll(placed));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void retiredHostWithACorruptLogDestroysItsReplicas(boolean rebuildsFirst) {
    createAll();
    cluster.start(4);
    cluster.hosts.write(GROUP, DamageCluster.LIVE_COMMAND);
    placed.forEach(group -> cluster.hosts.write(group, "later"));
    cluster.run(2);
    Machine damaged = cluster.host(3);
    damaged.crash();
    Path data = cluster.hosts.directory(GROUP);
    var entry = ByteKind.ENTRY.locate(damaged.disk, Layout.HOST_DIRECTORY, data, data).getFirst();
    damaged.disk.fileAt(entry.file()).damage(entry.offset(), new byte[] {4}, true);
    if (rebuildsFirst) {
      startRebuilding(3);
      damaged.crash();
    }
    cluster.list(1, 2, 4);
    awaitPlacement();

    startRebuilding(3);

    cluster.hosts.await("n3 has deleted its data", () -> cluster.destroyed.containsAll(placed));
    assertThat(damaged.host().groups()).containsOnlyKeys(GROUP);
    cluster.awaitReady(3);
  }

  @Test
  void rebuildEndsAlthoughTheLostReplicaWasDroppedInsteadOfRemoved() {
    cluster.start(4);
    cluster.awaitMembers("n1 n2 n3 (n4)");
    cluster.run(2); // n4 starts from a snapshot, so only later commands are in its log
    cluster.hosts.write(GROUP, DamageCluster.LIVE_COMMAND);
    cluster.hosts.write(GROUP, "later");
    cluster.run(2);
    Machine damaged = cluster.host(4);
    damaged.crash();
    Path data = cluster.hosts.directory(GROUP);
    var entry = ByteKind.ENTRY.locate(damaged.disk, Layout.HOST_DIRECTORY, data, data).getFirst();
    damaged.disk.fileAt(entry.file()).damage(entry.offset(), new byte[] {4}, true);
    startRebuilding(4);
    damaged.crash();
    cluster.awaitMembers("n1 n2 n3");

    cluster.start(4);
    cluster.awaitMembers("n1 n2 n3 (n4)");
    cluster.run(5);

    assertThat(damaged.disk.list(data.resolve("set-aside")))
        .isNotEmpty()
        .noneMatch(name -> name.endsWith(".replacing"));
  }

  /// A simulated host cannot wait for the leaders' consent, so it tries again.
  private void startRebuilding(int number) {
    cluster.start(number);
    for (int i = 0; i < 20 && cluster.host(number).refusal != null; i++) {
      cluster.run(1);
      cluster.open(number);
    }
    assertThat(cluster.host(number).refusal).isNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void replicaWhoseAdditionWasOverwrittenIsAddedAgainOrDestroyed(boolean staysListed) {
    GroupId group = placed.getFirst();
    assertThat(create(group).problems()).isEmpty();
    int leader = cluster.hosts.leader(group).slot;
    int[] followers = IntStream.range(0, 3).filter(slot -> slot != leader).toArray();
    SimulatedNetwork network = cluster.hosts.network;
    network.onSend((of, _, message) -> {
      if (of.equals(group)
          && message instanceof Message.AppendEntries
          && cluster.host(4).runs(group)) {
        network.onSend((_, _, _) -> {});
        IntStream.of(followers).forEach(slot -> network.block(leader, slot, true));
      }
    });
    cluster.start(4);
    cluster.list(followers[0] + 1, followers[1] + 1, 4);
    cluster.hosts.await(
        "n4 has joined",
        () ->
            cluster.host(4).runs(group)
                && cluster.hosts.get(cluster.host(4).node(group)::status).founding().state()
                    == Founding.State.COMPLETE);
    cluster.host(leader + 1).crash();
    IntStream.of(followers).forEach(slot -> network.block(3, slot, true));
    cluster.hosts.write(group, "takes the index of the addition");
    assertThat(cluster.leaderStatus(group).membershipIndex()).isZero();

    network.heal();
    if (!staysListed) {
      cluster.list(1, 2, 3);
    }
    cluster.start(leader + 1);
    cluster.run(2);
    cluster.hosts.await(group + " is placed", () -> isPlaced(group));
  }

  @Test
  void emptiedHostIsReadyOnlyAfterItHasReplacedAllItsReplicas() {
    createAll();
    cluster.wipe(2);
    cluster.start(2);
    cluster.awaitReady(2);

    cluster.host(1).crash();
    placed.forEach(group -> cluster.hosts.write(group, "needs n2"));
    assertThat(cluster.host(2).host().groups()).hasSize(placed.size() + 1);
  }

  @Test
  void createNeedsEveryHostAndFindsAnExistingGroup() {
    GroupId group = placed.getFirst();
    cluster.lists[2] = listOf(1, 2, 3, 4);
    cluster.run(2);
    assertThat(create(group).problems()).containsOnlyKeys(Names.id(2));
    assertThat(cluster.host(1).runs(group)).isFalse();

    cluster.list(1, 2, 3);
    assertThat(create(group).problems()).isEmpty();
    FoundingId first = cluster.leaderStatus(group).founding().founding();
    GroupsOutcome<NodeId> repeated = create(group);
    assertThat(repeated.problems().values())
        .singleElement()
        .asString()
        .contains("EXISTS", first.toString());
    assertThat(repeated.existing()).isEqualTo(first);
    assertThat(create(GROUP).isDone()).as("the root group").isFalse();
    assertThat(cluster.leaderStatus(group).founding().founding()).isEqualTo(first);
  }

  @Test
  void createRefusesWhileTheRootGroupDoesNotServe() {
    for (int host = 1; host <= 3; host++) {
      cluster.wipe(host);
    }
    cluster.start(1, 2, 3);

    assertThat(create(placed.getFirst()).problems().values())
        .hasSize(3)
        .allMatch(problem -> problem.contains("root group does not serve"));
  }

  @Test
  void groupThatTheApplicationOpensItselfIsNotTakenForLost() {
    GroupId own = placed.getFirst();
    for (int host = 1; host <= 3; host++) {
      Machine machine = cluster.host(host);
      machine.attempt(machine.describe(machine.host(), own).directory(Path.of("/data/own"))::open);
    }
    cluster.hosts.get(cluster.host(1).node(own).admin()::bootstrap);
    cluster.hosts.write(own, "first");

    cluster.start(2);
    cluster.awaitReady(2);

    assertThat(cluster.host(2).runs(own)).isFalse();
  }

  @Test
  void leftoverOfADestroyedGroupNeitherSpreadsNorKeepsAHostUnready() {
    GroupId group = placed.getFirst();
    assertThat(create(group).problems()).isEmpty();
    FoundingId id = cluster.leaderStatus(group).founding().founding();
    GroupAdmin admin = GroupAdmin.of(cluster.host(1).host(), Duration.ofSeconds(5));
    cluster.hosts.get(() -> admin.destroy(group, id, List.of(Names.id(0), Names.id(1))));
    cluster.run(5);

    cluster.start(1);
    cluster.awaitReady(1);

    assertThat(cluster.host(1).runs(group)).isFalse();
  }
}
