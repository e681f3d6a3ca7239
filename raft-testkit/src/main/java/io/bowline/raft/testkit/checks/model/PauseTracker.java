package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.testkit.simulation.Simulation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** For how long machines and their clocks stood still: a caller there waits longer by as much. */
public final class PauseTracker {
  private static final long SLACK_NANOS = 250_000_000L;

  private final Simulation simulation;
  private final List<Span> spans = new ArrayList<>();
  private final long[] frozen = new long[32];
  private final long[] clockGoesSince = new long[32];
  private int nodes;

  public PauseTracker(Simulation simulation) {
    this.simulation = simulation;
  }

  /** So many of the first machines are for nodes; a client may be served by each of them. */
  public void nodes(int count) {
    nodes = count;
  }

  /** That machine stands still for so long. */
  public void frozen(int slot, long nanos) {
    frozen[slot] += nanos;
  }

  /** For how long that machine stood still, and will, by what is known so far. */
  public long frozen(int slot) {
    return frozen[slot];
  }

  /** That machine's clock stands for so long while its processes run. */
  public void clockStands(int slot, long nanos) {
    long from = simulation.now();
    for (Span before : spans) {
      from = before.slot == slot ? Math.max(from, before.until) : from;
    }
    spans.add(new Span(slot, from, Math.max(from, simulation.now() + nanos)));
  }

  /** That machine's clock stands until then, with its processes or without them. */
  public void clockStandsUntil(int slot, long time) {
    clockGoesSince[slot] = Math.max(clockGoesSince[slot], time);
  }

  /** Whether the clock of a node that may have served that caller has stood since then. */
  public boolean mayHaveStoodSince(int caller, long time) {
    long goesSince =
        caller < nodes ? clockGoesSince[caller] : Arrays.stream(clockGoesSince).max().orElse(0);
    return goesSince > Math.max(0, time);
  }

  /**
   * For how long that machine and its clock have run since a call, when it had stood for so long.
   */
  public long ran(int slot, long since, long frozenBefore) {
    return simulation.now() - since - (frozen[slot] - frozenBefore) - clockStood(slot, since);
  }

  /** Clocks run up to 5 % slow, timers and stages are late. */
  public static boolean isLate(long took, long within) {
    return took > within + within / 10 + SLACK_NANOS;
  }

  /** For how long that machine's clock stood since then. */
  private long clockStood(int slot, long since) {
    long stood = 0;
    for (Span span : spans) {
      stood += span.slot == slot ? span.within(since, simulation.now()) : 0;
    }
    return stood;
  }

  /** A span of time that a machine's clock did not see. */
  private record Span(int slot, long from, long until) {
    long within(long begin, long end) {
      return Math.max(0, Math.min(end, until) - Math.max(begin, from));
    }
  }
}
