package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupsOutcome;
import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.HostReplacement;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import java.io.InputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The last of four hosts misses the destruction of a group, whose name is then used again.
class RecreatedGroupTest {
  private static final GroupId REUSED = GroupId.of("g1");
  private static final int STRAGGLER = 3;

  private final DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 4, 2);
  private FoundingId oldId;

  /// Unlike the cluster's own state machine, this one allows a group to have two histories.
  private static final class IndexStateMachine
      implements StateMachine<String, Long>, Snapshottable {
    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        batch.reply(batch.index());
      }
    }

    @Override
    public Long query(String any) {
      return 0L;
    }

    @Override
    public StateSnapshot snapshot() {
      return _ -> {};
    }

    @Override
    public void restore(InputStream state) {}
  }

  @BeforeEach
  void start() {
    cluster.hostOptions = host -> host.rebuildFromPeers(Duration.ZERO);
    cluster.stateMachines =
        (group, slot) ->
            group.id.equals(REUSED)
                ? new IndexStateMachine()
                : new HashingStateMachine(group, slot);
    cluster.startAndFill();
    oldId = cluster.get(node(0)::status).founding().founding();
  }

  @Test
  void createNamesTheLeftoverAndSucceedsOnceItIsDestroyed() {
    destroyWithoutStraggler();
    assertThat(create(0, 1, 2, 3).problems()).containsOnlyKeys(Names.id(STRAGGLER));
    machine(STRAGGLER).start();

    assertThat(create(0, 1, 2, 3).problems().toString())
        .contains(Names.address(STRAGGLER), oldId.toString(), "destroy it");

    destroy(STRAGGLER);
    assertThat(create(0, 1, 2, 3).problems()).isEmpty();
    cluster.leader(REUSED);
    GroupsOutcome<NodeId> repeated = create(0, 1, 2, 3);
    assertThat(repeated.problems()).hasSize(4);
    assertThat(repeated.problems().values()).allMatch(problem -> problem.startsWith("EXISTS: "));
    assertThat(repeated.existing()).isNotNull().isNotEqualTo(oldId);
  }

  @Test
  void joinRefusesAReplicaThatJoinedTheDestroyedGroup() {
    remove(STRAGGLER);
    destroy(STRAGGLER);
    addStraggler();
    assertThat(join().problems()).as("a repeated call").isEmpty();
    destroyWithoutStraggler();
    machine(STRAGGLER).start();
    assertThat(join().problems().toString()).contains(oldId.toString(), "knows no leader");

    recreateWithoutStraggler();

    assertThat(join().problems().toString()).contains(oldId.toString(), "the caller's has");
  }

  @Test
  void joinRefusesARemovedReplica() {
    remove(STRAGGLER);
    destroy(STRAGGLER);
    addStraggler();
    remove(STRAGGLER);

    assertThat(join().problems().toString()).contains("was removed from its group");
  }

  @Test
  void replaceHostFindsTheNewGroupDespiteALeftoverWithAHigherIndex() {
    remove(2);
    destroyWithoutStraggler();
    recreateWithoutStraggler();
    wipe(machine(2));

    assertThat(replaceLostReplicas(machine(2)))
        .isEqualTo(new HostReplacement(true, 2, 2, Map.of()));
  }

  @Test
  void replaceHostNamesALeftoverThatIsInTheWay() {
    destroyWithoutStraggler();
    Machine straggler = machine(STRAGGLER);
    SimulatedDisk withLeftover = straggler.disk.durableCopy(new Prng(1));
    // The straggler joins the new group from another disk, and later returns with the first disk.
    wipe(straggler);
    assertThat(create(0, 1, 2).problems()).isEmpty();
    addStraggler();
    straggler.crash();
    straggler.disk.replaceWith(withLeftover);
    straggler.start();

    assertThat(replaceLostReplicas(straggler).problems().get(REUSED))
        .contains(oldId.toString(), "left over");
  }

  @Test
  void leftoverDoesNotBlockARebuild() {
    remove(1);
    destroyWithoutStraggler();
    recreateWithoutStraggler();
    Machine corrupt = machine(2);
    Incarnation lost = cluster.get(node(2)::status).incarnation();
    corrupt.crash();
    corrupt.flip(ByteKind.ENTRY);

    corrupt.start();
    cluster.simulation.run(Duration.ofSeconds(5)); // every peer reports meanwhile
    corrupt.open();

    assertThat(corrupt.refusal).isNull();
    cluster.await(
        "the lost replica is replaced",
        () -> cluster.get(leader()::status).membership().removedAt(lost).isPresent());
  }

  private Machine machine(int slot) {
    return cluster.machines.get(slot);
  }

  private RaftNode<String, Long> node(int slot) {
    return machine(slot).node(REUSED);
  }

  private RaftNode<String, Long> leader() {
    return cluster.leader(REUSED).node(REUSED);
  }

  private GroupAdmin admin() {
    return machine(0).node(GROUP).admin().within(Duration.ofSeconds(10)).groups();
  }

  private GroupsOutcome<NodeId> create(int... slots) {
    Member[] voters =
        Arrays.stream(slots)
            .mapToObj(slot -> Member.voter(Names.id(slot), Names.address(slot)))
            .toArray(Member[]::new);
    return cluster.get(() -> admin().create(REUSED, Membership.of(voters)));
  }

  private GroupsOutcome<NodeId> join() {
    return cluster.get(() -> admin().join(REUSED, Names.id(STRAGGLER)));
  }

  private void destroy(int... slots) {
    var hosts = Arrays.stream(slots).mapToObj(Names::id).toList();
    assertThat(cluster.get(() -> admin().destroy(REUSED, oldId, hosts)).problems()).isEmpty();
    cluster.simulation.run(Duration.ofSeconds(3));
  }

  private void destroyWithoutStraggler() {
    // The snapshot makes the straggler remember that its membership is committed.
    assertThat(cluster.get(node(STRAGGLER)::snapshot)).isInstanceOf(SnapshotOutcome.Taken.class);
    machine(STRAGGLER).crash();
    destroy(0, 1, 2);
  }

  private void recreateWithoutStraggler() {
    machine(STRAGGLER).crash();
    cluster.simulation.run(Duration.ofSeconds(3));
    assertThat(create(0, 1, 2).problems()).isEmpty();
    cluster.leader(REUSED);
    machine(STRAGGLER).start();
    cluster.simulation.run(Duration.ofSeconds(3));
  }

  private void remove(int slot) {
    RaftNode<String, Long> leader = leader();
    assertThat(cluster.get(() -> leader.admin().remove(Names.id(slot))))
        .isInstanceOf(MembershipOutcome.Done.class);
    cluster.simulation.run(Duration.ofSeconds(3));
  }

  private void addStraggler() {
    assertThat(join().problems()).isEmpty();
    RaftNode<String, Long> leader = leader();
    assertThat(cluster.get(() -> leader.admin().add(Names.id(STRAGGLER), Names.address(STRAGGLER))))
        .isInstanceOf(MembershipOutcome.Done.class);
    cluster.simulation.run(Duration.ofSeconds(3));
  }

  private void wipe(Machine machine) {
    machine.crash();
    machine.disk.replaceWith(SimulatedDisk.standalone(new Prng(1)));
    machine.boot();
    machine.attempt(() ->
        machine
            .host()
            .directory(cluster.directory(GROUP), DamageCluster.OPTIONS, machine::describe));
  }

  private HostReplacement replaceLostReplicas(Machine on) {
    Map<NodeId, String> peers = new TreeMap<>();
    for (Machine peer : cluster.machines) {
      if (!peer.id.equals(on.id)) {
        peers.put(peer.id, Names.address(peer.slot));
      }
    }
    return cluster.get(() -> on.host().replaceLostReplicas(peers, Duration.ofSeconds(10), _ -> {}));
  }
}
