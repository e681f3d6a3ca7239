package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.checks.coverage.FaultMark;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Only for the simulator: the fault injector of a run. It injects faults from a given schedule or
/// from the seed, records them, and undoes each when it expires. Owned by the simulation thread.
public final class Nemesis {
  /// The size of the state in a run on tight volumes.
  public static final int TIGHT_STATE_BYTES = 4 << 20;

  /// A fault that lasts at least this many nanoseconds is treated as permanent. It is left out when
  /// counting how many faults are active at once.
  private static final long WHOLE_RUN = 3_600_000_000_000L;

  /// A run longer than this may have two periods without faults instead of one.
  private static final long TWO_PHASE_THRESHOLD_NANOS = 25_000_000_000L;

  /// The minimum length of a period without faults, in multiples of the longest election timeout.
  /// It includes the time in which the cluster recovers from earlier faults.
  private static final long MIN_PHASE_TIMEOUTS = 5;

  private static final long MAX_PHASE_TIMEOUTS = 8;

  private final Simulation simulation;
  private final Cluster cluster;
  private final Set<FaultArea> areas;
  private final @Nullable FaultSchedule given;
  private final Map<String, Long> injectionCounts = new TreeMap<>();
  private final List<FaultSchedule.Strike> injections = new ArrayList<>();
  private final List<ActiveFault> activeFaults = new ArrayList<>();
  private boolean stopped;
  private int activeTemporaryFaults;

  /// Creates the fault injector for one run.
  ///
  /// @param areas the enabled fault areas
  /// @param given the faults to inject, or `null` to generate them from the seed
  public Nemesis(Cluster cluster, Set<FaultArea> areas, @Nullable FaultSchedule given) {
    this.simulation = cluster.simulation();
    this.cluster = cluster;
    this.areas = areas;
    this.given = given;
  }

  /// Returns whether the schedule has a fault that needs hosts to scrub and rebuild.
  public static boolean needsRebuilding(FaultSchedule schedule) {
    return schedule.strikes().stream()
        .map(FaultSchedule.Strike::fault)
        .anyMatch(fault ->
            fault instanceof CorruptionFault
                || fault instanceof SnapshotFault.CorruptDatabase
                || fault instanceof SnapshotFault.UnreadableDatabases);
  }

  /// Returns whether the schedule has an action of autopilot's operator.
  public static boolean needsAutopilot(FaultSchedule schedule) {
    return schedule.strikes().stream().anyMatch(strike -> strike.fault() instanceof AutopilotFault);
  }

  /// Returns whether the schedule has a fault that needs the state to be in a database.
  public static boolean needsDatabase(FaultSchedule schedule) {
    return schedule.strikes().stream()
        .map(FaultSchedule.Strike::fault)
        .anyMatch(fault ->
            fault instanceof SnapshotFault.CorruptDatabase
                || fault instanceof SnapshotFault.UnreadableDatabases
                || fault instanceof SnapshotFault.StarvedDatabase
                || fault instanceof SnapshotFault.FullDatabase
                || fault instanceof LivenessFault.OutvotedLeader);
  }

  /// Returns whether the schedule has a fault during which every call must succeed.
  public static boolean needsGenerousSettings(FaultSchedule schedule) {
    return schedule.strikes().stream().anyMatch(strike -> strike.fault() instanceof LivenessFault);
  }

  /// Returns the snapshot interval that the schedule's tight volumes need, or 0 if it has none.
  public static long snapshotLogBytesOnTightVolumes(FaultSchedule schedule) {
    return schedule.strikes().stream()
        .mapToLong(strike ->
            strike.fault() instanceof LivenessFault.TightVolumes tight ? tight.logBytes() : 0)
        .max()
        .orElse(0);
  }

  /// Adds what the faults need: generous limits for a given schedule, or spare machines.
  public static ClusterSettings adaptToFaults(
      ClusterSettings settings,
      Set<FaultArea> areas,
      @Nullable FaultSchedule given,
      Simulation simulation,
      int commandBytes) {
    if (given != null && needsGenerousSettings(given)) {
      return settings.withGenerousLimits(
          simulation.random("generous limits"), snapshotLogBytesOnTightVolumes(given));
    }
    return areas.contains(FaultArea.OPERATOR) && !settings.hosts().rebuilds()
        ? settings.withDrawnSpares(simulation.random("spares"), commandBytes)
        : settings;
  }

  /// Returns the number of injections per fault kind.
  public Map<String, Long> struck() {
    return injectionCounts;
  }

  /// Returns the faults injected so far, as a schedule that another run can replay.
  public FaultSchedule schedule() {
    return new FaultSchedule(injections);
  }

  /// Schedules the given or generated faults for a run of the given length.
  public void begin(Duration length) {
    if (given == null) {
      new FaultGenerator(simulation, cluster, this).begin();
      scheduleFaultFreePhases(length.toNanos());
      return;
    }
    // The faults of the first instant precede the start of the nodes. A generated calm period
    // always follows it, so its replay must too, and so must the faults that it postpones.
    boolean precedesStart = true;
    for (FaultSchedule.Strike strike : given.strikes()) {
      boolean isDue = strike.atNanos() <= simulation.now();
      precedesStart &= !(isDue && strike.fault() instanceof CalmFault);
      if (isDue && precedesStart) {
        inject(strike.fault(), strike.lengthNanos());
        continue;
      }
      at(strike.atNanos(), () -> inject(strike.fault(), strike.lengthNanos()));
    }
  }

  /// Schedules a step that chooses or injects a fault. It must change the cluster only through
  /// [#inject], because a replay repeats nothing else.
  void at(long time, Runnable step) {
    simulation.at(
        time,
        new Event(Event.Kind.INJECTION, -1) {
          @Override
          public void happen() {
            step.run();
          }

          @Override
          public boolean isCancelled() {
            return stopped;
          }
        });
  }

  /// Schedules one period without faults, or up to two in a long run. Uses a separate random
  /// generator, so that these choices do not change which faults the seed produces.
  private void scheduleFaultFreePhases(long runNanos) {
    Prng random = simulation.random("calm");
    long electionTimeout = cluster.faultFreePhases().maxElectionTimeoutNanos();
    int phases = runNanos > TWO_PHASE_THRESHOLD_NANOS ? 1 + random.nextInt(2) : 1;
    for (int phase = 0; phase < phases; phase++) {
      long length =
          random.nextLong(
              MIN_PHASE_TIMEOUTS * electionTimeout, MAX_PHASE_TIMEOUTS * electionTimeout);
      long latest = Math.max(1, runNanos / phases - length);
      long at = phase * runNanos / phases + random.nextLong(latest);
      at(at, () -> inject(new CalmFault.Calm(), length));
    }
  }

  /// Stops injecting faults. Active faults are still undone when they expire.
  public void stop() {
    stopped = true;
  }

  private void recordCoverage() {
    Marks marks = simulation.marks();
    marks.hitIf(activeTemporaryFaults > 0, FaultMark.FAULTS_OVERLAP);
    marks.hitIf(activeTemporaryFaults > 2, FaultMark.FOUR_FAULTS_OVERLAP);
    int leader = cluster.leaderSlot();
    boolean led = leader >= 0 && cluster.node(leader).isUp();
    marks.hitIf(!led && simulation.now() > 0, FaultMark.FAULT_WITHOUT_LEADER);
    for (SimulatedNode node : cluster.nodes()) {
      boolean fresh = node.startCount() > 1 && node.isUp() && node.uptimeNanos() < 100_000_000L;
      marks.hitIf(fresh, FaultMark.FAULT_IN_RECOVERY_WINDOW);
    }
  }

  boolean allows(FaultArea area) {
    return areas.contains(area);
  }

  /// Injects a fault if its category is enabled and the nodes that it names exist. During a period
  /// without faults, postpones it until the period ends.
  void inject(Fault fault, long length) {
    if (stopped || !areas.contains(fault.area()) || !FaultTextCodec.targetsExist(fault, cluster)) {
      return;
    }
    if ((cluster.hosts().rebuilds() && CorruptionFault.excludes(fault))
        || AutopilotFault.excludes(fault, cluster)) {
      return;
    }
    if (cluster.faultFreePhases().faultsSuppressed()) {
      cluster.faultFreePhases().injectOrDefer(() -> inject(fault, length));
      return;
    }
    injectionCounts.merge(fault.kind(), 1L, Long::sum);
    FaultSchedule.Strike strike = new FaultSchedule.Strike(simulation.now(), fault, length);
    injections.add(strike);
    if (simulation.trace().isWritten()) {
      simulation.trace().line(simulation.now(), -1, strike.toString());
    }
    if (simulation.isObserved()) {
      long until = simulation.now() + length;
      simulation.observer().fault(simulation.now(), until, FaultTextCodec.format(fault));
    }
    if (fault instanceof CalmFault) {
      beginFaultFreePhase(fault, length);
    } else {
      recordCoverage();
      ActiveFault begun = new ActiveFault(fault, length < WHOLE_RUN);
      activeFaults.add(begun);
      simulation.world(simulation.now() + length, -1, "undo", begun::end);
    }
  }

  /// Starts a fault-free phase by ending all active faults. Permanent faults resume after the
  /// phase.
  private void beginFaultFreePhase(Fault calm, long length) {
    // Start the fault-free phase before undoing the active faults, so that their undo actions
    // cannot inject new ones.
    Runnable over = calm.strike(cluster);
    List<ActiveFault> ended = List.copyOf(activeFaults);
    ended.forEach(ActiveFault::end);
    for (ActiveFault one : ended) {
      if (!one.temporary) {
        cluster
            .faultFreePhases()
            .injectOrDefer(() -> activeFaults.add(new ActiveFault(one.fault, false)));
      }
    }
    simulation.world(simulation.now() + length, -1, "calm is over", over);
  }

  /// An injected fault and its undo action.
  private final class ActiveFault {
    private final Fault fault;
    private final boolean temporary;
    private final Runnable undo;
    private boolean over;

    ActiveFault(Fault fault, boolean temporary) {
      this.fault = fault;
      this.temporary = temporary;
      this.undo = fault.strike(cluster);
      activeTemporaryFaults += temporary ? 1 : 0;
    }

    void end() {
      if (!over) {
        over = true;
        activeTemporaryFaults -= temporary ? 1 : 0;
        activeFaults.remove(this);
        undo.run();
      }
    }
  }
}
