package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.engine.Prng;

/// Generates faults that disturb bootstrap or later swap a node's data directory.
final class BootstrapFaultGenerator {
  private static final int ENABLED_SEEDS_PER_TWELVE = 3;
  private static final long SECOND = 1_000_000_000L;

  private final FaultGenerator generator;
  private final Nemesis nemesis;
  private final Cluster cluster;
  private final Prng random;

  BootstrapFaultGenerator(FaultGenerator generator, Nemesis nemesis, Cluster cluster, Prng random) {
    this.generator = generator;
    this.nemesis = nemesis;
    this.cluster = cluster;
    this.random = random;
  }

  private boolean randomlyEnabled() {
    return random.nextInt(12) < ENABLED_SEEDS_PER_TWELVE;
  }

  void begin() {
    if (randomlyEnabled()) {
      startLate();
    }
    generator.injectOnce(
        randomlyEnabled(), SECOND, () -> new DamageFault.Wipe(generator.pickTarget()), 0.1, 5);
    generator.injectRepeatedly(randomlyEnabled(), randomNanos(3, 20), this::copy, 2, 20);
    generator.injectRepeatedly(randomlyEnabled(), randomNanos(3, 20), this::flip, 1, 2);
  }

  private long randomNanos(int lowSeconds, int highSeconds) {
    return random.logUniform(lowSeconds * SECOND, highSeconds * SECOND);
  }

  /// Delays the first start of each initial member with probability 1/3.
  private void startLate() {
    for (int slot = 0; slot < cluster.protocol().bootstrap().initialMemberCount(); slot++) {
      if (random.nextInt(3) == 0) {
        long late = random.logUniform(SECOND / 10, 15 * SECOND);
        nemesis.inject(new DirectoryFault.StartsLate(cluster.id(slot), late), late);
      }
    }
  }

  private Fault copy() {
    int[] starts = {1, 2, 10};
    return new DirectoryFault.CopyDirectory(
        generator.pickTarget(), starts[random.nextInt(starts.length)], random.nextBoolean());
  }

  private Fault flip() {
    return new DirectoryFault.Flip(
        generator.pickTarget(), random.logUniform(SECOND / 5, 10 * SECOND));
  }
}
