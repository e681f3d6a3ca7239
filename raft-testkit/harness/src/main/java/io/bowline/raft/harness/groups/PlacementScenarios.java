package io.bowline.raft.harness.groups;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupsOutcome;
import io.bowline.raft.HostInventory;
import io.bowline.raft.RaftHost;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Operations and long faults for hosts under autopilot, each with the check that it is meant to
/// test. A scenario starts with all hosts ready and every group on the first three, which are
/// listed. It ends with all hosts running and no fault in force.
final class PlacementScenarios {
  enum Kind {
    DESTROY_AND_CREATE,
    ROLLOUT,
    DISK_LOST_DURING_OUTAGE,
    HUNG_OPENS,
    FAILING_OPENS,
    RETIRING_HOSTS_LOST,
    REFUSED_CONNECTIONS,
    EMPTY_TWIN,
    HUNG_RELEASE,
    ONE_SIDED_PARTITION
  }

  private static final long SECOND = 1_000_000_000L;
  private static final long REPAIR_NANOS = 60 * SECOND;

  /// Far longer than the 15 s after which autopilot drops a silent host.
  private static final Duration OUTAGE = Duration.ofSeconds(90);

  private final MultiGroupCluster cluster;
  private final Simulation simulation;
  private final PlacementOperator operator;
  private final Prng random;
  private final List<SimulatedHost> listed;
  private final List<SimulatedHost> spare;

  PlacementScenarios(MultiGroupCluster cluster, PlacementOperator operator) {
    this.cluster = cluster;
    this.simulation = cluster.simulation;
    this.operator = operator;
    this.random = simulation.random("placement scenario");
    this.listed = cluster.hosts.subList(0, 3);
    this.spare = cluster.hosts.subList(3, 6);
  }

  void run(Kind kind) {
    switch (kind) {
      case DESTROY_AND_CREATE -> destroyAndCreate();
      case ROLLOUT -> rollOut();
      case DISK_LOST_DURING_OUTAGE -> loseDiskDuringOutage();
      case HUNG_OPENS -> hangOpens();
      case FAILING_OPENS -> failOpens();
      case RETIRING_HOSTS_LOST -> loseRetiringHosts();
      case REFUSED_CONNECTIONS -> refuseConnections();
      case EMPTY_TWIN -> startTwin();
      case HUNG_RELEASE -> hangRelease();
      case ONE_SIDED_PARTITION -> restartDuringPartition();
    }
  }

  /// Destroys and recreates groups. In half of the runs, one host has missed a destroy.
  private void destroyAndCreate() {
    List<ReferenceGroup> groups = new ArrayList<>(cluster.groups.values());
    groups.removeFirst();
    ReferenceGroup leftover = groups.removeFirst();
    SimulatedHost missed = random.nextBoolean() ? pick(listed) : null;
    destroy(leftover, cluster.hosts.stream().filter(host -> !host.equals(missed)).toList());
    for (long end = simulation.now() + 65 * SECOND; simulation.now() < end; ) {
      ReferenceGroup group = cluster.group(pick(groups).id);
      destroy(group, cluster.hosts);
      recreate(group);
    }
    operator.checks.reportedGroups.clear();
    simulation.run(Duration.ofSeconds(5));
    operator.checks.reportedGroups.remove(leftover.id);
    cluster.require(
        operator.checks.reportedGroups.isEmpty(),
        FailureKind.OVERRUN,
        "PLACEMENT_RESTS",
        "idle hosts exchange the memberships of " + operator.checks.reportedGroups);
    destroy(leftover, cluster.hosts);
    recreate(leftover);
  }

  /// The hosts receive the request one by one, so a follower is often destroyed first.
  private void destroy(ReferenceGroup group, List<SimulatedHost> hosts) {
    FoundingId bootstrapId = Objects.requireNonNull(group.bootstrapId);
    group.isBeingRecreated = true;
    for (SimulatedHost host : hosts) {
      call("DESTROY_ENDS", admin -> admin.destroy(group.id, bootstrapId, List.of(host.id)));
      simulation.run(Duration.ofMillis(random.logUniform(1, 4_000)));
    }
    simulation.run(Duration.ofSeconds(2));
    for (SimulatedHost host : hosts) {
      cluster.require(
          host.identity(group.id) == null,
          "DESTROYED_STAYS",
          host.id + " has a replica of the destroyed " + group.id);
    }
  }

  private void recreate(ReferenceGroup group) {
    cluster.groups.put(group.id, new ReferenceGroup(simulation, group.id, group.slots));
    call("CREATE_ENDS", admin -> admin.create(group.id));
    simulation.run(Duration.ofMillis(200)); // lets the checks learn the bootstrap ID
    simulation.marks().hit(MultiGroupCoverage.GROUP_MADE_ANEW);
  }

  private void call(
      String check, Function<GroupAdmin, CompletableFuture<GroupsOutcome<NodeId>>> request) {
    RaftHost host = Objects.requireNonNull(Objects.requireNonNull(pick(listed).running()).host);
    GroupsOutcome<NodeId> outcome =
        cluster.get(check, () -> request.apply(GroupAdmin.of(host, Duration.ofSeconds(10))));
    cluster.require(outcome.isDone(), check, "a call to healthy hosts failed: " + outcome);
  }

  /// Restarts each host once all are ready, perhaps empty, and perhaps with a new list.
  private void rollOut() {
    if (random.nextBoolean()) {
      operator.chooseList();
    }
    int first = random.nextInt(cluster.hosts.size());
    for (int i = 0; i < cluster.hosts.size(); i++) {
      SimulatedHost host = cluster.hosts.get((first + i) % cluster.hosts.size());
      host.crash();
      if (random.nextBoolean()) {
        wipe(host);
      }
      operator.deliverList(host);
      simulation.run(Duration.ofMillis(random.logUniform(10, 5_000)));
      host.start();
      awaitAllReady();
    }
  }

  /// A host returns empty while its groups have no leader, and cannot replace them at once.
  private void loseDiskDuringOutage() {
    SimulatedHost emptied = pick(listed);
    SimulatedHost absent = listed.get((emptied.slot + 1) % listed.size());
    absent.crash();
    wipe(emptied);
    emptied.failsOpens = true;
    emptied.start();
    simulation.run(OUTAGE);
    absent.start();
    cluster.after(20 * SECOND, "opens succeed", () -> emptied.failsOpens = false);
    awaitAllReady();
  }

  /// An orchestrator stops another host at this point, so no group may have a lost voter.
  void awaitAllReady() {
    awaitReady(cluster.hosts, REPAIR_NANOS);
    for (ReferenceGroup group : cluster.groups.values()) {
      for (Member member : membersOnLeader(group)) {
        Identity stored = cluster.hosts.get(Names.slot(member.id())).identity(group.id);
        cluster.require(
            !member.role().votes()
                || (stored != null && stored.incarnation().equals(member.incarnation())),
            "READY_HOSTS_VOTE",
            "all hosts are ready, but " + group.id + " has a lost voter on " + member.id());
      }
    }
  }

  private void awaitReady(List<SimulatedHost> hosts, long withinNanos) {
    cluster.await(
        "HOSTS_BECOME_READY",
        withinNanos,
        () ->
            hosts.stream()
                .filter(host -> !host.isReady())
                .map(host -> host.id + " is not ready")
                .findFirst()
                .orElse(null));
  }

  /// All hosts restart, and one never finishes opening its groups.
  private void hangOpens() {
    SimulatedHost hung = pick(listed);
    cluster.hosts.forEach(SimulatedHost::crash);
    cluster.hosts.forEach(SimulatedHost::start);
    var opens = Objects.requireNonNull(hung.running()).environment.stage(Stage.LIFECYCLE);
    opens.eachStands(3_600 * SECOND);
    // The start-up wait of 10 s begins again if the balancer moves the root group's leader.
    awaitReady(cluster.hosts.stream().filter(host -> !host.equals(hung)).toList(), 30 * SECOND);
    opens.release();
  }

  /// A release that cannot open placed groups must stop a rollout at its first host.
  private void failOpens() {
    SimulatedHost host = pick(listed);
    host.crash();
    host.failsOpens = true;
    host.start();
    requireUnready(host);
    host.failsOpens = false;
    awaitAllReady();
  }

  /// A release whose opens all hang must stop there too, although its host stops waiting for them.
  private void hangRelease() {
    SimulatedHost host = pick(listed);
    host.crash();
    host.start();
    var opens = Objects.requireNonNull(host.running()).environment.stage(Stage.LIFECYCLE);
    opens.eachStands(3_600 * SECOND);
    requireUnready(host);
    cluster.require(
        inventory(host).closed().stream().anyMatch(one -> one.lastError().isPresent()),
        "BAD_RELEASE_STOPS",
        host.id + " does not report its hung opens");
    opens.release();
  }

  /// All hosts restart and fail their first opens, while one host's messages to another are lost.
  private void restartDuringPartition() {
    SimulatedHost sender = pick(listed);
    SimulatedHost receiver = listed.get((sender.slot + 1) % listed.size());
    cluster.network.block(sender.slot, receiver.slot, true);
    for (SimulatedHost host : cluster.hosts) {
      host.crash();
      host.failsOpens = true;
      host.start();
      cluster.after(
          random.logUniform(SECOND, 20 * SECOND), "opens succeed", () -> host.failsOpens = false);
    }
    simulation.run(Duration.ofSeconds(25));
    cluster.require(
        !inventory(receiver).heardHosts().contains(sender.id),
        "BROKEN_LINK_SHOWS",
        receiver.id + " claims to hear " + sender.id);
    cluster.network.block(sender.slot, receiver.slot, false);
    cluster.await(
        "HOSTS_BECOME_READY",
        REPAIR_NANOS,
        () ->
            listed.stream().allMatch(host -> inventory(host).closed().isEmpty())
                ? null
                : "a replica is still closed");
  }

  private static HostInventory inventory(SimulatedHost host) {
    return Objects.requireNonNull(Objects.requireNonNull(host.running()).host).inventory();
  }

  private void requireUnready(SimulatedHost host) {
    for (int i = 0; i < 400; i++) {
      simulation.run(Duration.ofMillis(100));
      cluster.require(
          !host.isReady(), "BAD_RELEASE_STOPS", host.id + " is ready with closed replicas");
    }
  }

  /// The old hosts go silent after the root group has left them, but before the others have.
  private void loseRetiringHosts() {
    spare.forEach(host -> host.failsOpens = true);
    operator.setList(spare);
    ReferenceGroup root = cluster.group(MultiGroupCluster.ALL_HOSTS_GROUP);
    cluster.await("PLACEMENT_CONVERGES", REPAIR_NANOS, () -> operator.misplacement(root));
    spare.forEach(host -> host.failsOpens = false);
    simulation.run(Duration.ofMillis(random.logUniform(1, 20_000)));
    listed.forEach(SimulatedHost::crash);
    cluster.after(OUTAGE.toNanos() / 2, "create the groups again", operator::createAll);
    simulation.run(OUTAGE);
    listed.forEach(SimulatedHost::start);
  }

  /// Two emptied hosts can dial but cannot be dialled. A third must still be replaced.
  private void refuseConnections() {
    List<SimulatedHost> unreachable = spare.subList(0, 2);
    unreachable.forEach(host -> cluster.network.refuse(host.slot, true));
    for (SimulatedHost host : spare) {
      wipe(host);
      host.start();
      simulation.run(Duration.ofMillis(random.logUniform(100, 5_000)));
    }
    awaitReady(spare.subList(2, 3), REPAIR_NANOS);
    unreachable.forEach(host -> cluster.network.refuse(host.slot, false));
  }

  /// An empty process starts under a healthy member's ID, and the list gets its address.
  private void startTwin() {
    SimulatedHost original = pick(listed);
    SimulatedHost twin = pick(spare);
    wipe(twin);
    twin.id = original.id;
    operator.editText =
        text -> text.replace(Names.address(original.slot), Names.address(twin.slot));
    twin.start();
    simulation.run(Duration.ofSeconds(10));
    for (ReferenceGroup group : cluster.groups.values()) {
      cluster.require(
          membersOnLeader(group).stream()
              .allMatch(one -> one.address().equals(Names.address(one.id()))),
          "MEMBERS_KEEP_ADDRESSES",
          "a healthy member of " + group.id + " has the address of an empty process");
    }
    operator.editText = text -> text;
    wipe(twin);
    twin.id = Names.id(twin.slot);
    twin.start();
  }

  private List<Member> membersOnLeader(ReferenceGroup group) {
    List<Integer> leaders = cluster.leaders(group);
    Membership membership =
        leaders.size() == 1 ? cluster.hosts.get(leaders.getFirst()).membership(group.id) : null;
    return membership == null ? List.of() : membership.members();
  }

  private void wipe(SimulatedHost host) {
    host.wipe();
    operator.checks.onWiped(host.slot);
  }

  private <T> T pick(List<T> of) {
    return of.get(random.nextInt(of.size()));
  }
}
