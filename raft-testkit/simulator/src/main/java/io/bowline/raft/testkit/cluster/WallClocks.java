package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import java.time.Duration;
import java.time.Instant;
import java.util.NavigableMap;
import java.util.TreeMap;

/// Moves the wall clocks of a random run whose service uses dates, and knows the true date.
///
/// Every few seconds, the true date and all clocks step forward together, so that a short run
/// covers months. Each clock has a small skew, and those of a minority can be wrong.
public final class WallClocks {
  /// The date at which every simulation with dates starts.
  public static final long START_MILLIS = Instant.parse("2030-01-01T00:00:00Z").toEpochMilli();

  private static final long SECOND = 1_000_000_000L;
  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
  private static final long MAX_SKEW_MILLIS = 250;
  private static final long[] ERRORS_MILLIS = {30_000, DAY_MILLIS, 70 * 365 * DAY_MILLIS};

  private final Cluster cluster;
  private final Simulation simulation;
  private final Prng random;
  private final int maxWrongClocks;

  /// The true date at simulated time zero, by the simulated time from which it holds.
  private final NavigableMap<Long, Long> offsets = new TreeMap<>();

  /// By slot.
  private final long[] errorsMillis;

  private boolean hadWrongClock;
  private long healedAt = Long.MAX_VALUE;

  /// Skews the clocks, and starts to move them. Call it before any node starts.
  public WallClocks(Cluster cluster, int maxWrongClocks) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.random = simulation.random("wall clocks");
    this.maxWrongClocks = maxWrongClocks;
    this.errorsMillis = new long[cluster.size()];
    offsets.put(0L, START_MILLIS);
    for (SimulatedNode node : cluster.nodes()) {
      node.clock().shiftWallClock(random.nextLong(-MAX_SKEW_MILLIS, MAX_SKEW_MILLIS + 1));
    }
    chooseWrongClocks(maxWrongClocks);
    scheduleChange();
  }

  private void scheduleChange() {
    long time = simulation.now() + random.nextLong(SECOND, 4 * SECOND);
    simulation.world(time, -1, "wall clocks move", this::change);
  }

  private void change() {
    if (healedAt == Long.MAX_VALUE) {
      if (random.nextInt(3) == 0) {
        chooseWrongClocks(maxWrongClocks);
      } else {
        stepAll(random.nextLong((random.nextBoolean() ? 1 : 40) * DAY_MILLIS));
      }
      scheduleChange();
    }
  }

  private void stepAll(long millis) {
    offsets.put(simulation.now(), offsets.lastEntry().getValue() + millis);
    cluster.nodes().forEach(node -> node.clock().shiftWallClock(millis));
  }

  private void chooseWrongClocks(int max) {
    for (int slot = 0; slot < errorsMillis.length; slot++) {
      setError(slot, 0);
    }
    for (int left = random.nextInt(max + 1); left > 0; left--) {
      int leader = cluster.leaderSlot();
      int slot = leader >= 0 && random.nextBoolean() ? leader : random.nextInt(cluster.size());
      // No two wrong clocks agree, because a membership change could make them a majority.
      long error = ERRORS_MILLIS[random.nextInt(ERRORS_MILLIS.length)] + slot * 5_000L;
      setError(slot, random.nextBoolean() ? error : -error);
      hadWrongClock = true;
    }
  }

  private void setError(int slot, long millis) {
    cluster.node(slot).clock().shiftWallClock(millis - errorsMillis[slot]);
    errorsMillis[slot] = millis;
  }

  /// Sets all clocks right, after a last step that makes every monthly timer due.
  public void heal() {
    chooseWrongClocks(0);
    stepAll(32 * DAY_MILLIS);
    healedAt = simulation.now();
  }

  /// After [#heal], moves the true date up to a date that a sole voter has taken from its wrong
  /// clock. That voter would otherwise wait for an operator, and the run could not end.
  void catchUpWith(long dateMillis) {
    long aheadMillis = dateMillis - trueMillisAt(simulation.now());
    if (healedAt != Long.MAX_VALUE && aheadMillis > 0) {
      stepAll(aheadMillis);
    }
  }

  /// Returns the simulated time of [#heal], or the highest value before it.
  long healedAt() {
    return healedAt;
  }

  boolean hadWrongClock() {
    return hadWrongClock;
  }

  /// Returns the true date at a simulated time that is not in the future.
  long trueMillisAt(long time) {
    return offsets.floorEntry(time).getValue() + time / 1_000_000;
  }
}
