package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Marks;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The fault injector of a run. It injects faults from a given schedule or from {@link
 * FaultGenerator}, records them, and undoes each when it expires. Owned by the simulation thread.
 */
public final class Nemesis {
  /**
   * Faults at least this long are permanent conditions of the run, and do not count as overlapping
   * faults.
   */
  private static final long WHOLE_RUN = 3_600_000_000_000L;

  /** A run longer than this may have two fault-free phases. */
  private static final long TWO_PHASES = 25_000_000_000L;

  /**
   * The minimum length of a fault-free phase, including settling, in multiples of the longest
   * election timeout.
   */
  private static final long LEAST_TIMEOUTS = 5;

  private static final long MOST_TIMEOUTS = 8;

  private final Simulation simulation;
  private final Cluster cluster;
  private final Set<FaultArea> areas;
  private final @Nullable FaultSchedule given;
  private final Map<String, Long> struck = new TreeMap<>();
  private final List<FaultSchedule.Strike> strikes = new ArrayList<>();
  private final List<UnderWay> underWay = new ArrayList<>();
  private boolean stopped;
  private int on;

  /**
   * Creates the fault injector for one run.
   *
   * @param areas the enabled fault areas
   * @param given the faults to inject, or {@code null} to generate them from the seed
   */
  public Nemesis(Cluster cluster, Set<FaultArea> areas, @Nullable FaultSchedule given) {
    this.simulation = cluster.simulation();
    this.cluster = cluster;
    this.areas = areas;
    this.given = given;
  }

  /** Returns the number of injections per fault kind. */
  public Map<String, Long> struck() {
    return struck;
  }

  /** Returns the faults injected so far, as a schedule that another run can replay. */
  public FaultSchedule schedule() {
    return new FaultSchedule(strikes);
  }

  /** Schedules the given or generated faults for a run of the given length. */
  public void begin(Duration length) {
    if (given == null) {
      new FaultGenerator(simulation, cluster, this).begin();
      drawCalm(length.toNanos());
      return;
    }
    for (FaultSchedule.Strike strike : given.strikes()) {
      if (strike.atNanos() <= simulation.now()) {
        strike(strike.fault(), strike.lengthNanos());
        continue;
      }
      simulation.world(
          strike.atNanos(),
          -1,
          strike.fault().kind(),
          () -> strike(strike.fault(), strike.lengthNanos()));
    }
  }

  /**
   * Schedules one fault-free phase, or up to two in a long run. Uses its own random stream, so that
   * it does not disturb fault generation.
   */
  private void drawCalm(long runNanos) {
    Prng random = simulation.random("calm");
    long patience = cluster.calm().patienceNanos();
    int phases = runNanos > TWO_PHASES ? 1 + random.nextInt(2) : 1;
    for (int phase = 0; phase < phases; phase++) {
      long length = random.nextLong(LEAST_TIMEOUTS * patience, MOST_TIMEOUTS * patience);
      long latest = Math.max(1, runNanos / phases - length);
      long at = phase * runNanos / phases + random.nextLong(latest);
      simulation.world(at, -1, "nemesis", () -> strike(new CalmFault.Calm(), length));
    }
  }

  /** Stops injecting faults. Active faults are still undone when they expire. */
  public void stop() {
    stopped = true;
  }

  boolean isStopped() {
    return stopped;
  }

  private void marks() {
    Marks marks = simulation.marks();
    marks.hitIf(on > 0, FaultMark.FAULTS_OVERLAP);
    marks.hitIf(on > 2, FaultMark.FOUR_FAULTS_OVERLAP);
    int leader = cluster.leaderSlot();
    boolean led = leader >= 0 && cluster.node(leader).isUp();
    marks.hitIf(!led && simulation.now() > 0, FaultMark.FAULT_WITHOUT_LEADER);
    for (SimulatedNode node : cluster.nodes()) {
      boolean fresh = node.lives() > 1 && node.isUp() && node.age() < 100_000_000L;
      marks.hitIf(fresh, FaultMark.FAULT_IN_RECOVERY_WINDOW);
    }
  }

  boolean allows(FaultArea area) {
    return areas.contains(area);
  }

  /**
   * Injects a fault if its area is enabled and its targets exist. During a fault-free phase, defers
   * it until the phase ends.
   */
  void strike(Fault fault, long length) {
    if (stopped || !areas.contains(fault.area()) || !FaultTextCodec.fits(fault, cluster)) {
      return;
    }
    if (cluster.calm().isQuiet()) {
      cluster.calm().afterwards(() -> strike(fault, length));
      return;
    }
    struck.merge(fault.kind(), 1L, Long::sum);
    FaultSchedule.Strike strike = new FaultSchedule.Strike(simulation.now(), fault, length);
    strikes.add(strike);
    if (simulation.trace().isWritten()) {
      simulation.trace().line(simulation.now(), -1, strike.toString());
    }
    if (simulation.isObserved()) {
      long until = simulation.now() + length;
      simulation.observer().fault(simulation.now(), until, FaultTextCodec.format(fault));
    }
    if (fault instanceof CalmFault) {
      beCalm(fault, length);
    } else {
      marks();
      UnderWay begun = new UnderWay(fault, length < WHOLE_RUN);
      underWay.add(begun);
      simulation.world(simulation.now() + length, -1, "undo", begun::end);
    }
  }

  /**
   * Starts a fault-free phase by ending all active faults. Permanent faults resume after the phase.
   */
  private void beCalm(Fault calm, long length) {
    Runnable over = calm.strike(cluster); // First, so that undo actions inject nothing.
    List<UnderWay> ended = List.copyOf(underWay);
    ended.forEach(UnderWay::end);
    for (UnderWay one : ended) {
      if (!one.counts) {
        cluster.calm().afterwards(() -> underWay.add(new UnderWay(one.fault, false)));
      }
    }
    simulation.world(simulation.now() + length, -1, "calm is over", over);
  }

  /** An injected fault and its undo action. */
  private final class UnderWay {
    private final Fault fault;
    private final boolean counts;
    private final Runnable undo;
    private boolean over;

    UnderWay(Fault fault, boolean counts) {
      this.fault = fault;
      this.counts = counts;
      this.undo = fault.strike(cluster);
      on += counts ? 1 : 0;
    }

    void end() {
      if (!over) {
        over = true;
        on -= counts ? 1 : 0;
        underWay.remove(this);
        undo.run();
      }
    }
  }
}
