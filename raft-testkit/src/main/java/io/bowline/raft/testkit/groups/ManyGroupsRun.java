package io.bowline.raft.testkit.groups;

import io.bowline.raft.HostDirectory;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.simulation.Marks;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs one seed of the multi-group simulation.
 *
 * <p>The run starts with calls and faults. After healing, every group must serve writes, leaders
 * must be balanced and all groups must quiesce. A final fault then checks that quiesced groups
 * detect failures without any call to wake them.
 */
public final class ManyGroupsRun {
  private static final long SECOND = 1_000_000_000L;

  /** How long quiesced groups must stay silent. */
  private static final long QUIET = 5 * SECOND;

  /** Time allowed for a failover, including split votes. */
  private static final long FAIL_OVER = 12 * SECOND;

  /** Time allowed for balancing, including two one-minute cooldowns. */
  private static final long BALANCED = 200 * SECOND;

  private final Simulation simulation;
  private final MultiGroupCluster world;
  private final BurstWorkload callers;
  private final GroupOperator operator;
  private final MultiGroupFaultInjector troubles;

  /**
   * Prepares the run for a seed.
   *
   * @param text receives one trace line per event; may be null
   */
  public ManyGroupsRun(long seed, @Nullable Appendable text) {
    this.simulation = new Simulation(seed, text);
    this.world = new MultiGroupCluster(simulation);
    this.callers = new BurstWorkload(world);
    this.operator = new GroupOperator(world);
    this.troubles = new MultiGroupFaultInjector(world, operator);
  }

  /**
   * Returns whether a campaign also runs this simulation for the seed, which is true for one seed
   * in 32.
   */
  public static boolean isDrawnBy(long seed) {
    return (Prng.mix(seed) & 31) == 0;
  }

  /**
   * Runs the simulation. Call at most once.
   *
   * @param marks receives the coverage points reached
   * @return the trace hash
   * @throws SimulationFailure if a check fails
   */
  public long run(Marks marks) {
    world.hosts.forEach(SimulatedHost::start);
    callers.begin();
    troubles.begin();
    simulation.runUntil(SECOND / 2);
    simulation
        .marks()
        .hitIf(elections() >= world.groups.size(), MultiGroupCoverage.LEADERS_BEFORE_A_TIMEOUT);
    simulation.runUntil(SECOND * simulation.random("length").nextInt(10, 40));
    troubles.heal();
    simulation.run(Duration.ofSeconds(8)); // Let pauses end and crashed hosts restart.
    world.moves.wholeSince = simulation.now();
    await(
        "GROUPS_SERVE",
        60 * SECOND,
        () -> operator.isBusy() ? "an operator request is still pending" : null);
    callers.stop();
    serveAll();
    simulation.runUntil(Math.max(simulation.now(), troubles.copiesUntil));
    settle();
    failAtRest(simulation.random("last trouble"));
    simulation.marks().hit(MultiGroupCoverage.MANY_GROUPS_RAN);
    simulation
        .marks()
        .hitIf(
            world.hosts.stream().anyMatch(SimulatedHost::hasFreedASegment),
            MultiGroupCoverage.SHARED_SEGMENT_FREED);
    Set<String> seen = simulation.marks().seen().keySet();
    Stream.of(MultiGroupCoverage.values())
        .forEach(mark -> marks.hitIf(seen.contains(mark.text()), mark));
    return simulation.trace().hash();
  }

  /** Checks that each group commits another write and that all replicas catch up. */
  private void serveAll() {
    for (ReferenceGroup group : world.groups.values()) {
      long before = group.applied();
      await(
          "GROUPS_SERVE",
          FAIL_OVER,
          () -> {
            if (group.told() > before) {
              return null;
            }
            world
                .leaders(group)
                .forEach(slot -> simulation.run(() -> callers.call(group, slot, false)));
            return group.id + " has not committed a write";
          });
    }
    await("GROUPS_CATCH_UP", 2 * FAIL_OVER, () -> any(this::lagging));
  }

  private @Nullable String lagging(ReferenceGroup group) {
    for (int slot : group.slots) {
      SimulatedHost.Running running = world.hosts.get(slot).running();
      HashingStateMachine replica = running == null ? null : running.replicas.get(group.id);
      if (!world.hosts.get(slot).staysDown
          && (replica == null || replica.count() < group.applied())) {
        return Names.id(slot)
            + " has not applied all "
            + group.applied()
            + " commands of "
            + group.id;
      }
    }
    return null;
  }

  /**
   * Checks that balancing finishes, all groups quiesce and stay quiesced, and the shared logs stay
   * bounded.
   */
  private void settle() {
    await(
        "BALANCER_ENDS",
        BALANCED,
        () -> {
          ReferenceGroup uneven = world.moves.uneven();
          return uneven == null
              ? any(
                  group ->
                      world.leaders(group).size() == 1
                          ? null
                          : group.id + " does not have exactly one leader")
              : uneven.id + " is still unbalanced";
        });
    await(
        "GROUPS_REST",
        4 * QUIET,
        () ->
            simulation.now() - world.spokeAt > 3 * SECOND
                ? null
                : "a group is still sending messages");
    long spoke = world.spokeAt;
    simulation.runUntil(simulation.now() + QUIET);
    require(world.spokeAt == spoke, "GROUPS_REST", "a quiesced group woke without cause");
    for (SimulatedHost host : world.hosts) {
      SimulatedHost.Running running = host.running();
      if (running != null && running.directory != null) {
        HostDirectory directory = running.directory;
        require(
            directory.logBytes() <= 2 * directory.liveBytes() + 3 * SimulatedHost.SEGMENT_BYTES,
            "SHARED_LOG_BOUNDED",
            Names.id(host.slot)
                + " has "
                + directory.logBytes()
                + " bytes of log for "
                + directory.liveBytes()
                + " live bytes");
      }
    }
    await("REST_NEEDS_NO_TIMER", 12 * QUIET, this::timers);
  }

  /**
   * Describes a host with too many timers, or returns null. An idle host needs one per peer and one
   * for the balancer; call and snapshot timers must expire.
   */
  private @Nullable String timers() {
    for (SimulatedHost host : world.hosts) {
      SimulatedHost.Running running = host.running();
      if (running != null && running.environment.timers() > world.hosts.size()) {
        return Names.id(host.slot) + " has " + running.environment.timers() + " timers";
      }
    }
    return null;
  }

  /**
   * Injects a fault while all groups are quiesced, so that only coalesced heartbeats can detect it.
   */
  private void failAtRest(Prng random) {
    SimulatedHost host = world.hosts.get(random.nextInt(world.hosts.size()));
    ReferenceGroup group =
        List.copyOf(world.groups.values()).get(random.nextInt(world.groups.size()));
    int leader = world.leaders(group).get(0);
    switch (random.nextInt(4)) {
      case 0 -> end(group, List.of(leader), 1);
      case 1 -> end(group, group.slots.stream().filter(slot -> slot != leader).toList(), 0);
      case 2 -> cutOff(host);
      default -> kill(host);
    }
  }

  /**
   * Closes replicas abruptly on running hosts and waits until the group has the expected number of
   * leaders.
   */
  private void end(ReferenceGroup group, List<Integer> slots, int leaders) {
    slots.forEach(
        slot ->
            simulation.run(
                () ->
                    Objects.requireNonNull(world.hosts.get(slot).node(group.id))
                        .close(Duration.ZERO)));
    await(
        "REST_ENDS",
        FAIL_OVER,
        () ->
            world.leaders(group).size() == leaders
                ? null
                : group.id + " is led by slots " + world.leaders(group));
    slots.forEach(slot -> simulation.run(world.hosts.get(slot)::openGroups));
    serveAll();
  }

  /** Isolates a host by holding its messages while its connections stay open. */
  private void cutOff(SimulatedHost host) {
    world.moves.wholeSince = Long.MAX_VALUE;
    world.network.failsAgain(NetworkSettings.calm());
    for (SimulatedHost other : world.hosts) {
      if (other.slot != host.slot) {
        world.network.delay(host.slot, other.slot, true);
        world.network.delay(other.slot, host.slot, true);
      }
    }
    await(
        "REST_ENDS",
        3 * SECOND / 2,
        () ->
            any(
                group ->
                    world.leaders(group).contains(host.slot)
                        ? group.id + " still has a leader on the isolated host"
                        : null));
    await(
        "REST_ENDS",
        FAIL_OVER,
        () -> any(group -> world.leaders(group).isEmpty() ? group.id + " has no leader" : null));
    world.network.heal();
    serveAll();
  }

  private void kill(SimulatedHost host) {
    host.staysDown = true;
    host.powerCut(0);
    await(
        "REST_ENDS",
        FAIL_OVER,
        () -> any(group -> world.leaders(group).isEmpty() ? group.id + " has no leader" : null));
    serveAll();
    settle();
    simulation.marks().hit(MultiGroupCoverage.REST_WITHOUT_A_MEMBER);
    world.moves.wholeSince = Long.MAX_VALUE;
    host.staysDown = false;
    startBesideLeaders(host);
    await("GROUPS_CATCH_UP", FAIL_OVER, () -> any(this::lagging));
  }

  /**
   * Checks that a restarting host deposes no leader, although it campaigns early for some groups.
   * Only the balancer may move leaders (protocol 39).
   */
  private void startBesideLeaders(SimulatedHost host) {
    long elections = elections();
    int moves = world.moves.count();
    host.start();
    simulation.runUntil(simulation.now() + 2 * SECOND);
    require(
        elections() - elections <= world.moves.count() - moves,
        "START_KEEPS_LEADERS",
        "starting " + Names.id(host.slot) + " deposed a healthy leader");
  }

  private long elections() {
    return world.groups.values().stream().mapToLong(ReferenceGroup::elections).sum();
  }

  private @Nullable String any(Function<ReferenceGroup, @Nullable String> problem) {
    return world.groups.values().stream()
        .map(problem)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  /** Polls every 100 ms until {@code problem} returns null, and fails the check on timeout. */
  private void await(String check, long withinNanos, Supplier<@Nullable String> problem) {
    long limit = simulation.now() + withinNanos;
    for (String now = problem.get(); now != null; now = problem.get()) {
      require(simulation.now() < limit, check, now + " after " + withinNanos / 1e9 + " s");
      simulation.runUntil(simulation.now() + SECOND / 10);
    }
  }

  private void require(boolean holds, String check, String what) {
    if (!holds) {
      throw simulation.failure(check, "multi-group simulation: " + what);
    }
  }
}
