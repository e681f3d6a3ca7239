package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Prng;

/// Generates [TimingStorm] scenarios for [FaultGenerator].
final class TimingFaultGenerator {
  private static final long SECOND = 1_000_000_000L;
  private static final long MILLI = 1_000_000L;

  private final FaultGenerator generator;
  private final Nemesis nemesis;
  private final Prng random;

  TimingFaultGenerator(FaultGenerator generator, Nemesis nemesis, Prng random) {
    this.generator = generator;
    this.nemesis = nemesis;
    this.random = random;
  }

  void begin() {
    // This fault targets the very first leader, so inject it before any node starts.
    if (oneIn(12)) {
      nemesis.inject(new TimingStorm.FirstLeaderAlone(), 15 * SECOND);
    }
    // Start the read-only scenario before any write. It tests that a read sets its own timeout
    // timer, and a timer left by a write would expire the read too and hide a missing one.
    if (oneIn(16)) {
      long blockNanos = random.logUniform(7 * SECOND, 9 * SECOND);
      nemesis.inject(
          new TimingStorm.OnlyReads(blockNanos), random.nextLong(15 * SECOND, 25 * SECOND));
    }
    generator.injectRepeatedly(oneIn(8), randomNanos(3, 15), this::lateReadBack, 4, 8);
    // Keep the disk full for 10 to 30 s, because log writes are affected only after they have used
    // up the preallocated space.
    generator.injectOnce(
        oneIn(6),
        randomNanos(1, 8),
        () -> new TimingStorm.HeldForRoom(generator.pickTarget()),
        10,
        30);
    generator.injectRepeatedly(oneIn(8), randomNanos(3, 15), this::lateVoteRequest, 4, 8);
    generator.injectRepeatedly(oneIn(8), randomNanos(3, 15), this::apartDeadlines, 6, 10);
    generator.injectRepeatedly(oneIn(8), randomNanos(3, 15), this::repairFails, 4, 8);
    generator.injectOnce(
        oneIn(10), 8 * SECOND, () -> new TimingStorm.OverwriteInForce(4 * SECOND), 4, 5);
  }

  private boolean oneIn(int seeds) {
    return random.nextInt(seeds) == 0;
  }

  private long randomNanos(int lowSeconds, int highSeconds) {
    return random.logUniform(lowSeconds * SECOND, highSeconds * SECOND);
  }

  private Fault lateReadBack() {
    return new TimingStorm.LateReadBack(
        random.logUniform(500 * MILLI, 3 * SECOND),
        random.logUniform(500 * MILLI, 2 * SECOND),
        random.nextInt(ClusterSettings.MAX_NODES));
  }

  private Fault lateVoteRequest() {
    return new TimingStorm.LateVoteRequest(random.logUniform(MILLI, 300 * MILLI));
  }

  private Fault repairFails() {
    return new TimingStorm.RepairFails(random.logUniform(100 * MILLI, 2 * SECOND));
  }

  private Fault apartDeadlines() {
    return new TimingStorm.ApartDeadlines(random.logUniform(500 * MILLI, 6 * SECOND));
  }
}
