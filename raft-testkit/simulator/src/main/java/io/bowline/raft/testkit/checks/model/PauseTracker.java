package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.testkit.engine.Simulation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Tracks how long machines were paused and their clocks were stopped, so that timeout checks can
/// exclude that time.
public final class PauseTracker {
  private static final long SLACK_NANOS = 250_000_000L;

  private final Simulation simulation;
  private final List<Span> spans = new ArrayList<>();
  private final long[] frozen = new long[32];
  private final long[] clockRunningSince = new long[32];
  private int nodes;

  public PauseTracker(Simulation simulation) {
    this.simulation = simulation;
  }

  /// Sets the number of node machines, which are numbered first. The other machines are clients,
  /// which any node may serve.
  public void nodes(int count) {
    nodes = count;
  }

  /// Records a pause of the machine.
  public void frozen(int slot, long nanos) {
    frozen[slot] += nanos;
  }

  /// Returns the machine's total pause time, including the remainder of a current pause.
  public long frozen(int slot) {
    return frozen[slot];
  }

  /// Records that the machine's clock stops for this duration while its processes keep running.
  public void clockStoppedFor(int slot, long nanos) {
    long from = simulation.now();
    for (Span before : spans) {
      from = before.slot == slot ? Math.max(from, before.until) : from;
    }
    spans.add(new Span(slot, from, Math.max(from, simulation.now() + nanos)));
  }

  /// Records that the machine's clock is stopped until the given time, whether or not its processes
  /// run.
  public void clockStoppedUntil(int slot, long time) {
    clockRunningSince[slot] = Math.max(clockRunningSince[slot], time);
  }

  /// Whether any node that may have served the caller has had a stopped clock since the given time.
  public boolean clockMayHaveStoppedSince(int caller, long time) {
    long runningSince =
        caller < nodes
            ? clockRunningSince[caller]
            : Arrays.stream(clockRunningSince).max().orElse(0);
    return runningSince > Math.max(0, time);
  }

  /// Returns the elapsed time, excluding pauses and clock stops. `frozenBefore` is the machine's
  /// total pause time at `since`.
  public long runningNanos(int slot, long since, long frozenBefore) {
    return simulation.now() - since - (frozen[slot] - frozenBefore) - stoppedNanos(slot, since);
  }

  /// Whether a timeout was exceeded, allowing 10% for a slow clock and a fixed slack for scheduling
  /// delay.
  public static boolean isLate(long took, long within) {
    return took > within + within / 10 + SLACK_NANOS;
  }

  /// Returns how long the machine's clock has been stopped since the given time.
  private long stoppedNanos(int slot, long since) {
    long stopped = 0;
    for (Span span : spans) {
      stopped += span.slot == slot ? span.overlap(since, simulation.now()) : 0;
    }
    return stopped;
  }

  /// An interval during which a machine's clock was stopped.
  private record Span(int slot, long from, long until) {
    long overlap(long begin, long end) {
      return Math.max(0, Math.min(end, until) - Math.max(begin, from));
    }
  }
}
