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
 * One seed in a world of many groups: calls and faults for a while; then all is healed, and must
 * serve, be even and fall silent; then something fails at rest, where no call would find it out.
 */
public final class ManyGroupsRun {
  private static final long SECOND = 1_000_000_000L;

  /**
   * Of a rest, of a fail-over with votes that split, and of a balancer that must wait a minute
   * twice.
   */
  private static final long QUIET = 5 * SECOND;

  private static final long FAIL_OVER = 12 * SECOND;
  private static final long BALANCED = 200 * SECOND;

  private final Simulation simulation;
  private final MultiGroupCluster world;
  private final BurstWorkload callers;
  private final GroupOperator operator;
  private final MultiGroupFaultInjector troubles;

  /**
   * The run of that seed.
   *
   * @param text gets a line for each event; null for none
   */
  public ManyGroupsRun(long seed, @Nullable Appendable text) {
    this.simulation = new Simulation(seed, text);
    this.world = new MultiGroupCluster(simulation);
    this.callers = new BurstWorkload(world);
    this.operator = new GroupOperator(world);
    this.troubles = new MultiGroupFaultInjector(world, operator);
  }

  /** Whether a campaign has this world beside the other one for that seed: one in 32. */
  public static boolean isDrawnBy(long seed) {
    return (Prng.mix(seed) & 31) == 0;
  }

  /**
   * Runs it, once.
   *
   * @param marks hears of its rare events
   * @return the hash of all that has happened
   * @throws SimulationFailure if a check has seen what must not be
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
    simulation.run(Duration.ofSeconds(8)); // pauses end, and those that are down start
    world.moves.wholeSince = simulation.now();
    await("GROUPS_SERVE", 60 * SECOND, () -> operator.isBusy() ? "an operator still waits" : null);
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

  /** Each takes one more write, and all replicas have all that was ever applied. */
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
            return group.id + " takes no write";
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
        return Names.id(slot) + " has not all " + group.applied() + " commands of " + group.id;
      }
    }
    return null;
  }

  /** The balancer ends, all groups rest and keep their leaders, and the logs are small. */
  private void settle() {
    await(
        "BALANCER_ENDS",
        BALANCED,
        () -> {
          ReferenceGroup uneven = world.moves.uneven();
          return uneven == null
              ? any(
                  group ->
                      world.leaders(group).size() == 1 ? null : group.id + " has not one leader")
              : uneven.id + " could still move";
        });
    await(
        "GROUPS_REST",
        4 * QUIET,
        () -> simulation.now() - world.spokeAt > 3 * SECOND ? null : "a group still speaks");
    long spoke = world.spokeAt;
    simulation.runUntil(simulation.now() + QUIET);
    require(
        world.spokeAt == spoke, "GROUPS_REST", "a rest has ended although nothing has happened");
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
                + directory.liveBytes());
      }
    }
    await("REST_NEEDS_NO_TIMER", 12 * QUIET, this::timers);
  }

  /** One for each other host, and the balancer's; those of calls and snapshots run out. */
  private @Nullable String timers() {
    for (SimulatedHost host : world.hosts) {
      SimulatedHost.Running running = host.running();
      if (running != null && running.environment.timers() > world.hosts.size()) {
        return Names.id(host.slot) + " has " + running.environment.timers() + " timers";
      }
    }
    return null;
  }

  /** Nobody calls: only the roll call can tell the groups. */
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

  /** Those members end without a word on hosts that live; then so many of the others must lead. */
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

  /** Its connections stay, and carry nothing. */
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
                        ? group.id + " is still led where no quorum is heard"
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
   * protocol 39: it asks for votes where the lot falls on it, and only the balancer changes a
   * leader.
   */
  private void startBesideLeaders(SimulatedHost host) {
    long elections = elections();
    int moves = world.moves.count();
    host.start();
    simulation.runUntil(simulation.now() + 2 * SECOND);
    require(
        elections() - elections <= world.moves.count() - moves,
        "START_KEEPS_LEADERS",
        "the start of " + Names.id(host.slot) + " has cost a leader that lived");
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

  /** Until there is no problem; it is looked at ten times a second. */
  private void await(String check, long withinNanos, Supplier<@Nullable String> problem) {
    long limit = simulation.now() + withinNanos;
    for (String now = problem.get(); now != null; now = problem.get()) {
      require(simulation.now() < limit, check, now + " after " + withinNanos / 1e9 + " s");
      simulation.runUntil(simulation.now() + SECOND / 10);
    }
  }

  private void require(boolean holds, String check, String what) {
    if (!holds) {
      throw simulation.failure(check, "in the world of many groups " + what);
    }
  }
}
