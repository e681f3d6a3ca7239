package io.bowline.raft.testkit.groups;

import static io.bowline.raft.testkit.groups.LivenessSettings.CALL_BOUND_NANOS;
import static io.bowline.raft.testkit.groups.LivenessSettings.ELECTION_TIMEOUT_NANOS;

import io.bowline.raft.RaftAdmin;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.groups.LivenessSettings.Scenario;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Marks;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a cluster keeps serving <em>during</em> one lasting fault. Other runs mix faults, and
 * can therefore demand progress only after healing.
 *
 * <ul>
 *   <li>{@code MAJORITY_SERVES}: with a fault on a minority, every call succeeds within 20 election
 *       timeouts, even if an operator tries to remove a voter.
 *   <li>{@code SUCCESSOR_CAUGHT_UP}: leadership is not transferred to a replica that lags far
 *       behind.
 *   <li>{@code NO_FUTILE_TRANSFER}: equally slow replicas keep their leader.
 *   <li>{@code FULL_DISKS_SERVE_READS}: with all disks full, an established leader serves reads and
 *       refuses writes with {@code DiskFull}.
 *   <li>{@code LARGE_COMMAND_COMMITS}: a command that takes many election timeouts to cross the
 *       links commits without an election, and other calls succeed.
 *   <li>{@code GROUPS_SERVE}, {@code GROUPS_CATCH_UP}: the cluster works before and after the
 *       fault.
 * </ul>
 *
 * <p>Runs on the calling thread. Not thread-safe.
 */
public final class LivenessRun {
  /** Longer than any run. */
  private static final long FOREVER_NANOS = timeouts(3_600);

  /** A leader has had ample time to notice a replica that has lagged for this long. */
  private static final long EVIDENT_LAG_NANOS = timeouts(4);

  private final Simulation simulation;
  private final Prng random;
  private final LivenessSettings settings;
  private final SimulatedNetwork network;
  private final List<LivenessHost> hosts = new ArrayList<>();
  private final Map<GroupId, ReferenceGroup> groups = new TreeMap<>();
  private final Map<GroupId, LivenessWorkload> workloads = new TreeMap<>();
  private final List<LivenessHost> faulty = new ArrayList<>();

  /** The group by which faults choose their targets, and whose membership the operator changes. */
  private final ReferenceGroup firstGroup;

  /** The check that a failed call violates, or null while calls may fail. */
  private @Nullable String callCheck = "GROUPS_SERVE";

  private int transfers;

  /**
   * Prepares the run for a seed.
   *
   * @param text receives one trace line per event; may be null
   */
  public LivenessRun(long seed, @Nullable Appendable text) {
    this(seed, Scenario.draw(new Prng(seed).split("scenario")), text);
  }

  LivenessRun(long seed, Scenario scenario, @Nullable Appendable text) {
    this.simulation = new Simulation(seed, text);
    this.random = simulation.random("liveness");
    this.settings = LivenessSettings.draw(scenario, random);
    NetworkSettings delays =
        new NetworkSettings(
            random.nextBoolean(), 250_000, random.logUniform(250_000, 5_000_000), 16 << 20);
    // The clients share one additional machine.
    this.network = new SimulatedNetwork(simulation, delays, settings.hosts() + 1);
    List<Integer> slots = IntStream.range(0, settings.hosts()).boxed().toList();
    slots.forEach(slot -> hosts.add(new LivenessHost(simulation, network, slot)));
    for (int number = 0; number < (settings.balancer() ? settings.hosts() : 1); number++) {
      GroupId id = GroupId.of("g" + number);
      groups.put(id, new ReferenceGroup(simulation, id, slots));
    }
    this.firstGroup = groups.values().iterator().next();
  }

  /**
   * Runs the simulation. Call at most once.
   *
   * @param marks receives the coverage points reached
   * @return the trace hash
   * @throws SimulationFailure if a check fails
   */
  public long run(Marks marks) {
    simulation.run(this::start);
    callFor(timeouts(1));
    maybeIdle();
    simulation.marks().hitIf(firstGroup.quiesced, LivenessCoverage.FAULT_WHILE_QUIESCED);
    switch (settings.scenario()) {
      case ALL_EQUALLY_SLOW -> checkEquallySlowReplicas();
      case ALL_DISKS_FULL -> checkAllDisksFull();
      case ALL_LINKS_SLOW -> checkLargeCommandOnSlowLinks();
      default -> checkMinorityFault();
    }
    checkRecovery();
    Set<String> seen = simulation.marks().seen().keySet();
    Stream.of(LivenessCoverage.values())
        .forEach(mark -> marks.hitIf(seen.contains(mark.text()), mark));
    return simulation.trace().hash();
  }

  private void start() {
    network.onSend(this::onSend);
    Membership members = drawMembership();
    hosts.forEach(host -> host.start(settings, groups, members));
    groups.forEach(
        (id, group) ->
            workloads.put(
                id,
                new LivenessWorkload(simulation, network, settings, group, this::onFailedCall)));
  }

  private Membership drawMembership() {
    GroupSettings defaults = GroupSettings.defaults();
    return new Membership(
        firstGroup.initial().members().stream()
            .map(voter -> voter.described(settings.priorities() ? random.nextInt(3) : 0, List.of()))
            .toList(),
        new GroupSettings(
            defaults.sessionLifetimeNanos(),
            defaults.maxSessions(),
            defaults.maxRepliesPerSession(),
            settings.leases() ? random.nextLong(timeouts(1) / 2, timeouts(2)) : 0,
            defaults.featureLevel()));
  }

  private void checkMinorityFault() {
    LivenessHost leader = awaitLeader();
    faulty.add(random.nextInt(3) > 0 ? leader : randomHost());
    LivenessHost second = randomHost();
    if (hosts.size() == 5 && !faulty.contains(second) && random.nextBoolean()) {
      faulty.add(second);
    }
    faulty.forEach(this::injectFault);
    callCheck = "MAJORITY_SERVES";
    // Long enough for priorities or the balancer to give the leadership back to a faulty host.
    callFor(timeouts(20));
    simulation
        .marks()
        .hitIf(
            faulty.contains(leader) && leader.leaderNode(firstGroup.id).isEmpty(),
            LivenessCoverage.FAULTY_LEADER_REPLACED);
    maybeIdle();
    // A leader cannot be expected to guard against a fault that has had no effect yet.
    if (settings.removal()
        && faulty.stream().allMatch(host -> lagsEvidently(host, firstGroup.id))) {
      tryRemoval();
    }
    callFor(timeouts(3));
  }

  private void injectFault(LivenessHost host) {
    switch (settings.scenario()) {
      case HUNG_STATE_MACHINE -> host.slowDownStateMachines(FOREVER_NANOS);
      case SLOW_STATE_MACHINE -> host.slowDownStateMachines(drawBatchNanos());
      case FULL_DISK -> host.disk.full(true);
      case STALLED_DISK -> host.diskTiming.stallUntil(FOREVER_NANOS);
      case PARTITION -> forPeerPaths(host, (from, to) -> network.block(from, to, true));
      case LARGE_MESSAGE_LOSS -> {
        int maxBytes = random.nextInt(300, 1_500);
        forPeerPaths(host, (from, to) -> network.dropLargerThan(from, to, maxBytes));
      }
      case BANDWIDTH_LIMIT -> {
        // A link must carry the largest entry of each group within an election timeout (protocol.md
        // rule 35).
        long minimum = (long) groups.size() * LivenessWorkload.MAX_COMMAND_BYTES;
        long bytesPerSecond = random.logUniform(minimum, 4 * minimum);
        forPeerPaths(host, (from, to) -> network.limitBandwidth(from, to, bytesPerSecond));
      }
      case ALL_EQUALLY_SLOW, ALL_DISKS_FULL, ALL_LINKS_SLOW ->
          throw new AssertionError(settings.scenario() + " is not a fault of one host");
    }
  }

  /**
   * Applies a fault to a host's outgoing paths, its incoming paths or both. Clients are unaffected.
   */
  private void forPeerPaths(LivenessHost host, BiConsumer<Integer, Integer> fault) {
    boolean outgoing = random.nextInt(4) > 0;
    boolean incoming = !outgoing || random.nextBoolean();
    for (LivenessHost peer : hosts) {
      if (outgoing && peer.slot != host.slot) {
        fault.accept(host.slot, peer.slot);
      }
      if (incoming && peer.slot != host.slot) {
        fault.accept(peer.slot, host.slot);
      }
    }
  }

  private long drawBatchNanos() {
    return random.logUniform(timeouts(1) / 5, timeouts(12));
  }

  /** Asks to remove a random voter. Any outcome is acceptable if the group keeps serving. */
  private void tryRemoval() {
    Integer slot = randomHost().slot;
    RaftAdmin admin = awaitLeader().leaderNode(firstGroup.id).orElseThrow().admin();
    CompletableFuture<MembershipOutcome> removal =
        admin.within(Duration.ofNanos(timeouts(5))).remove(Names.id(slot));
    await(
        "MAJORITY_SERVES", "the removal of " + Names.id(slot) + " has no outcome", removal::isDone);
    MembershipOutcome outcome = removal.getNow(null);
    simulation
        .marks()
        .hitIf(
            outcome instanceof MembershipOutcome.Done, LivenessCoverage.REMOVAL_DONE_DURING_FAULT);
    if (outcome instanceof MembershipOutcome.Refused) {
      simulation.marks().hit(LivenessCoverage.REMOVAL_REFUSED_DURING_FAULT);
    } else {
      firstGroup.slots.remove(slot);
    }
  }

  private void checkEquallySlowReplicas() {
    int elections = firstGroup.elections();
    long batchNanos = random.nextInt(4) == 0 ? FOREVER_NANOS : drawBatchNanos();
    hosts.forEach(host -> host.slowDownStateMachines(batchNanos));
    // A call can wait for up to three batches, and the client awaits a reply for ten timeouts.
    callCheck = batchNanos <= timeouts(3) ? "GROUPS_SERVE" : null;
    callFor(timeouts(20));
    require(
        transfers == 0 && firstGroup.elections() == elections,
        "NO_FUTILE_TRANSFER",
        "the leadership moved although every replica needs " + batchNanos / 1e9 + " s per batch");
  }

  private void checkLargeCommandOnSlowLinks() {
    String check = "LARGE_COMMAND_COMMITS";
    int bytesPerSecond = random.nextInt(70 << 10, 128 << 10);
    for (LivenessHost from : hosts) {
      hosts.forEach(to -> network.limitBandwidth(from.slot, to.slot, bytesPerSecond));
    }
    int elections = firstGroup.elections();
    callCheck = check;
    workloads.values().forEach(calls -> calls.setNextCommandBytes(8 * bytesPerSecond));
    callFor(timeouts(12));
    require(firstGroup.elections() == elections, check, "a large command caused an election");
  }

  private void checkAllDisksFull() {
    String check = "FULL_DISKS_SERVE_READS";
    RaftNode<String, Long> leader = awaitLeader().leaderNode(firstGroup.id).orElseThrow();
    hosts.forEach(host -> host.disk.full(true));
    await(check, "no write was refused with DiskFull", () -> isWriteRefusedAsFull(leader));
    // Give the leader time to step down by mistake.
    simulation.runUntil(simulation.now() + timeouts(8));
    // A follower with preallocated space left may take over, and then find no majority that can
    // store the first entry of its term. Only an established leader has to serve reads.
    if (transfers == 0) {
      callCheck = check;
      callFor(timeouts(2), /* withWrites= */ false);
      require(isWriteRefusedAsFull(leader), check, "writes are no longer refused with DiskFull");
      simulation.marks().hit(LivenessCoverage.READ_WITH_ALL_DISKS_FULL);
    }
  }

  private boolean isWriteRefusedAsFull(RaftNode<String, Long> leader) {
    CompletableFuture<Outcome<Long>> write =
        leader.propose(" ".repeat(LivenessWorkload.MAX_COMMAND_BYTES));
    simulation.runUntil(simulation.now() + timeouts(1) / 20);
    return write.getNow(null) instanceof Outcome.NotCommitted<Long> refused
        && refused.refusal() instanceof Refusal.DiskFull;
  }

  private void checkRecovery() {
    hosts.forEach(LivenessHost::heal);
    network.heal();
    callCheck = "GROUPS_SERVE";
    callFor(0);
    for (ReferenceGroup group : groups.values()) {
      for (int slot : group.slots) {
        await(
            "GROUPS_CATCH_UP",
            Names.id(slot) + " has not caught up with " + group.id,
            () -> hosts.get(slot).applied(group.id) == group.applied());
      }
    }
  }

  private void onSend(GroupId id, int to, Message message) {
    boolean quiesced = message instanceof Message.RestReply;
    Objects.requireNonNull(groups.get(id)).quiesced = quiesced;
    simulation
        .marks()
        .hitIf(quiesced && settings.priorities(), LivenessCoverage.QUIESCED_WITH_PRIORITIES);
    if (message instanceof Message.TimeoutNow) {
      transfers++;
      require(
          !lagsEvidently(hosts.get(to), id),
          "SUCCESSOR_CAUGHT_UP",
          "the leadership of "
              + id
              + " is transferred to "
              + Names.id(to)
              + ", which lags far behind");
    }
  }

  private boolean lagsEvidently(LivenessHost host, GroupId id) {
    return Objects.requireNonNull(workloads.get(id)).lagNanos(host.applied(id)) > EVIDENT_LAG_NANOS;
  }

  private void onFailedCall(String problem) {
    if (callCheck != null) {
      throw failure(callCheck, problem);
    }
  }

  private void callFor(long nanos) {
    callFor(nanos, /* withWrites= */ true);
  }

  /** Runs all clients for the given time and waits for their last calls. */
  private void callFor(long nanos, boolean withWrites) {
    workloads.values().forEach(workload -> workload.start(nanos, withWrites));
    simulation.runUntil(simulation.now() + nanos + timeouts(1));
    await(
        "GROUPS_SERVE",
        "a call has no outcome",
        () -> workloads.values().stream().allMatch(LivenessWorkload::isFinished));
  }

  /** Usually leaves the groups idle for long enough to quiesce, if quiescence is enabled. */
  private void maybeIdle() {
    if (settings.quiescence()) {
      simulation.runUntil(simulation.now() + random.nextLong(timeouts(3)));
    }
  }

  private LivenessHost awaitLeader() {
    await("MAJORITY_SERVES", firstGroup.id + " has no leader", () -> leader().isPresent());
    return leader().orElseThrow();
  }

  private Optional<LivenessHost> leader() {
    return hosts.stream().filter(host -> host.leaderNode(firstGroup.id).isPresent()).findFirst();
  }

  private LivenessHost randomHost() {
    return hosts.get(random.nextInt(hosts.size()));
  }

  private void await(String check, String problem, BooleanSupplier condition) {
    long deadline = simulation.now() + CALL_BOUND_NANOS;
    while (!condition.getAsBoolean()) {
      require(
          simulation.now() < deadline, check, problem + " after " + CALL_BOUND_NANOS / 1e9 + " s");
      simulation.runUntil(simulation.now() + timeouts(1) / 10);
    }
  }

  private void require(boolean holds, String check, String problem) {
    if (!holds) {
      throw failure(check, problem);
    }
  }

  private SimulationFailure failure(String check, String problem) {
    List<NodeId> ids = faulty.stream().map(host -> Names.id(host.slot)).toList();
    return simulation.failure(
        check, "liveness run: " + problem + "; faulty minority " + ids + ", " + settings);
  }

  private static long timeouts(int count) {
    return count * ELECTION_TIMEOUT_NANOS;
  }
}
