package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftAdmin;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.host.rebuild.ReplicaReplacer;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.HostReplacement;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/// Tests `RaftHost.replaceLostReplicas` on a host that has lost its disk.
class ReplaceHostTest {
  private static final Map<NodeId, String> ONE_PEER = Map.of(Names.id(1), Names.address(1));
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static Machine wipeFirstHost(DamageCluster cluster) {
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    Machine machine = cluster.machines.getFirst();
    machine.crash();
    machine.disk.replaceWith(SimulatedDisk.standalone(new Prng(1)));
    bootWithoutGroups(cluster, machine);
    return machine;
  }

  private static void bootWithoutGroups(DamageCluster cluster, Machine machine) {
    machine.boot();
    if (cluster.layout == Layout.HOST_DIRECTORY) {
      machine.attempt(() ->
          machine
              .host()
              .directory(cluster.directory(GROUP), DamageCluster.OPTIONS, machine::describe));
    }
  }

  private static HostReplacement replace(DamageCluster cluster, Machine machine) {
    return cluster.get(() -> machine.host().replaceLostReplicas(ONE_PEER, TIMEOUT, _ -> {}));
  }

  @Test
  void replacesAllGroupsAFewAtATimeAndIsSafeToRepeat() {
    DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, 20);
    Machine wiped = wipeFirstHost(cluster);
    List<Integer> inFlight = new ArrayList<>();
    Consumer<HostReplacement> progress =
        now -> inFlight.add(wiped.host().groups().size() - now.replaced());

    HostReplacement result =
        cluster.get(() -> wiped.host().replaceLostReplicas(ONE_PEER, TIMEOUT, progress));

    assertThat(result).isEqualTo(new HostReplacement(true, 20, 20, Map.of()));
    assertThat(inFlight)
        .hasSizeGreaterThan(2)
        .allMatch(count -> count <= ReplicaReplacer.MAX_CONCURRENT);
    cluster.awaitHealthy();
    long index = cluster.get(wiped.node(GROUP)::status).membershipIndex();
    assertThat(replace(cluster, wiped)).isEqualTo(result);
    assertThat(cluster.get(wiped.node(GROUP)::status).membershipIndex()).isEqualTo(index);
  }

  @Test
  void endsAtItsTimeoutWhileTheSelectionBlocks() {
    DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, 1);
    Machine wiped = wipeFirstHost(cluster);
    AtomicBoolean ended = new AtomicBoolean();
    AtomicBoolean endedWhileBlocked = new AtomicBoolean();
    Predicate<GroupId> blocking =
        _ -> {
          cluster.await("the call ends", ended::get);
          endedWhileBlocked.set(true);
          return true;
        };

    var call = wiped.host().replaceLostReplicas(ONE_PEER, blocking, Duration.ofSeconds(5), _ -> {});

    assertThat(cluster.get(() -> call.whenComplete((_, _) -> ended.set(true))).isDone()).isFalse();
    assertThat(endedWhileBlocked).isTrue();
    assertThat(wiped.host().groups()).isEmpty();
  }

  @Test
  void continuesAfterTheHostAndALeaderRestart() {
    DamageCluster cluster = new DamageCluster(2, Layout.HOST_DIRECTORY, 3, 12);
    Machine wiped = wipeFirstHost(cluster);
    var interrupted = wiped.host().replaceLostReplicas(ONE_PEER, TIMEOUT, _ -> {});
    cluster.await("some replicas exist", () -> !wiped.host().groups().isEmpty());
    assertThat(interrupted).isNotDone();
    bootWithoutGroups(cluster, wiped);
    cluster.leader(GROUP).start();

    assertThat(replace(cluster, wiped).isDone()).isTrue();
    cluster.awaitHealthy();
  }

  @Test
  void replacesGroupsWithOwnDirectoriesOnceTheApplicationOpensThem() {
    DamageCluster cluster = new DamageCluster(3, Layout.GROUP_DIRECTORY);
    Machine wiped = wipeFirstHost(cluster);
    GroupId second = GroupId.of("g1");
    wiped.attempt(() -> wiped.builder(GROUP).join());

    HostReplacement partial = replace(cluster, wiped);
    assertThat(partial.isDone()).isFalse();
    assertThat(partial.problems()).containsOnlyKeys(second);
    assertThat(partial.problems().get(second)).contains("join()");

    Membership initial = Objects.requireNonNull(cluster.groups.get(second)).initial();
    wiped.attempt(() -> wiped.builder(second).bootstrapOrResume(initial));
    assertThat(replace(cluster, wiped).isDone()).isTrue();
    cluster.awaitHealthy();
  }

  @Test
  void isNotDoneIfNoPeerAnswers() {
    DamageCluster cluster = new DamageCluster(4, Layout.HOST_DIRECTORY);
    Machine wiped = wipeFirstHost(cluster);
    cluster.machines.get(1).crash();

    assertThat(replace(cluster, wiped)).isEqualTo(new HostReplacement(false, 0, 0, Map.of()));
  }

  @Test
  void rejectsInvalidArguments() {
    Machine machine = new DamageCluster(5, Layout.HOST_DIRECTORY).machines.getFirst();
    machine.boot();

    assertThatThrownBy(() ->
            machine
                .host()
                .replaceLostReplicas(Map.of(machine.id, "no port"), Duration.ZERO, _ -> {})
                .join())
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll("at least one other host", "no port", "timeout");
  }

  @Test
  void replacesOnlyTheSelectedGroups() {
    DamageCluster cluster = new DamageCluster(6, Layout.HOST_DIRECTORY);
    Machine wiped = wipeFirstHost(cluster);

    HostReplacement result =
        cluster.get(
            () -> wiped.host().replaceLostReplicas(ONE_PEER, GROUP::equals, TIMEOUT, _ -> {}));

    assertThat(result).isEqualTo(new HostReplacement(true, 1, 1, Map.of()));
    assertThat(wiped.host().groups()).containsOnlyKeys(GROUP);
  }

  @Test
  void emptiedHostAcceptsAJoinRequestButNoBootstrap() {
    DamageCluster cluster = new DamageCluster(7, Layout.HOST_DIRECTORY);
    Machine wiped = wipeFirstHost(cluster);
    GroupAdmin admin =
        cluster.machines.get(1).node(GROUP).admin().within(Duration.ofSeconds(5)).groups();
    Membership alone = Membership.of(Member.voter(wiped.id, Names.address(wiped.slot)));

    assertThat(cluster.get(() -> admin.join(GROUP, wiped.id)).problems()).isEmpty();
    assertThat(cluster.get(() -> admin.create(GroupId.of("g1"), alone)).isDone()).isFalse();
    assertThat(wiped.host().groups()).containsOnlyKeys(GROUP);
  }

  @Test
  void successorIsNotReadyWhileItsPredecessorIsAVoter() {
    DamageCluster cluster = new DamageCluster(1, Layout.GROUP_DIRECTORY, 3, 1);
    Machine wiped = wipeFirstHost(cluster);
    wiped.attempt(() -> wiped.builder(GROUP).join());
    cluster.simulation.run(Duration.ofSeconds(10));
    RaftAdmin admin = cluster.leader(GROUP).node(GROUP).admin();
    String address = wiped.host().address();
    Supplier<NodeStatus> status = () -> cluster.get(wiped.node(GROUP)::status);

    var interrupted = cluster.get(() -> admin.withinBytes(1).replace(wiped.id, wiped.id, address));
    cluster.simulation.run(Duration.ofSeconds(10));
    assertThat(status.get().membership().members()).as("%s", interrupted).hasSize(4);
    assertThat(status.get().service().trouble().orElse("")).contains("is still a voter");

    cluster.get(() -> admin.replace(wiped.id, wiped.id, address));
    cluster.await("the successor serves", () -> status.get().service().trouble().isEmpty());
    assertThat(status.get().membership().members()).hasSize(3);
  }

  @Test
  void doesNotReviveGroupsThatAreDestroyedMeanwhile() {
    DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, 12);
    Machine wiped = wipeFirstHost(cluster);
    Machine peer = cluster.machines.get(1);
    cluster.simulation.run(Duration.ofSeconds(5));
    Map<GroupId, FoundingId> ids = new TreeMap<>();
    cluster
        .groups
        .keySet()
        .forEach(id -> ids.put(id, cluster.get(peer.node(id)::status).founding().founding()));
    var call = wiped.host().replaceLostReplicas(ONE_PEER, Duration.ofSeconds(45), _ -> {});
    cluster.await("some replicas exist", () -> !wiped.host().groups().isEmpty());

    cluster.machines.forEach(
        machine -> ids.forEach((group, id) -> destroy(cluster, machine, group, id)));
    cluster.get(() -> call);

    assertThat(wiped.host().groups()).isEmpty();
  }

  @Test
  void replacesAReplicaAtOnceThatWasDestroyedBeforeTheCall() {
    DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, 1);
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    Machine machine = cluster.machines.getFirst();
    destroy(
        cluster, machine, GROUP, cluster.get(machine.node(GROUP)::status).founding().founding());

    assertThat(replace(cluster, machine).isDone()).isTrue();
  }

  private static void destroy(
      DamageCluster cluster, Machine machine, GroupId group, FoundingId id) {
    GroupAdmin admin = GroupAdmin.of(machine.host(), TIMEOUT);
    assertThat(
            cluster.get(() -> admin.destroy(group, id, List.of(machine.host().node()))).problems())
        .isEmpty();
  }
}
