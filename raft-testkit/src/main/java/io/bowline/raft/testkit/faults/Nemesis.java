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
 * Lets faults strike, writes down what struck and undoes it when its time has come: those that are
 * given, or those that {@link FaultGenerator} draws.
 */
public final class Nemesis {
  /** What lasts longer is a property of the run, and no fault among others. */
  private static final long WHOLE_RUN = 3_600_000_000_000L;

  /** A run of that length may have two calm phases. */
  private static final long TWO_PHASES = 25_000_000_000L;

  /** Of a calm phase, the settling included, in the largest election timeouts. */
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
   * The faults of one run.
   *
   * @param areas in which faults may strike
   * @param given exactly these strike; {@code null} draws them
   */
  public Nemesis(Cluster cluster, Set<FaultArea> areas, @Nullable FaultSchedule given) {
    this.simulation = cluster.simulation();
    this.cluster = cluster;
    this.areas = areas;
    this.given = given;
  }

  /** How often each kind of fault struck. */
  public Map<String, Long> struck() {
    return struck;
  }

  /** What struck and when, to be given to another run. */
  public FaultSchedule schedule() {
    return new FaultSchedule(strikes);
  }

  /** Lets strike what is given, or draws which kinds of faults this seed has. */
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

  /** Each run has one, and most of the longer ones have two; no fault is drawn differently. */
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

  /** No further fault strikes; those that are on are undone when their time comes. */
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

  /** Now, if its area is on and its machines are there; behind a calm if there is one. */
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

  /** Ends what is on; what lasts for the whole run goes on behind it. */
  private void beCalm(Fault calm, long length) {
    Runnable over = calm.strike(cluster); // first, so that no undo strikes
    List<UnderWay> ended = List.copyOf(underWay);
    ended.forEach(UnderWay::end);
    for (UnderWay one : ended) {
      if (!one.counts) {
        cluster.calm().afterwards(() -> underWay.add(new UnderWay(one.fault, false)));
      }
    }
    simulation.world(simulation.now() + length, -1, "calm is over", over);
  }

  /** A fault that has struck. */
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
