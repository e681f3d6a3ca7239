package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.simulation.Prng;

/** Generates faults that disturb bootstrap or later swap a node's data directory. */
final class BootstrapFaultGenerator {
  private static final int SEEDS_OF_TWELVE = 3;
  private static final long SECOND = 1_000_000_000L;

  private final FaultGenerator mix;
  private final Nemesis nemesis;
  private final Cluster cluster;
  private final Prng random;

  BootstrapFaultGenerator(FaultGenerator mix, Nemesis nemesis, Cluster cluster, Prng random) {
    this.mix = mix;
    this.nemesis = nemesis;
    this.cluster = cluster;
    this.random = random;
  }

  private boolean isOn() {
    return random.nextInt(12) < SEEDS_OF_TWELVE;
  }

  void begin() {
    if (isOn()) {
      startLate();
    }
    mix.once(isOn(), SECOND, () -> new DamageFault.Wipe(mix.anyNode()), 0.1, 5);
    mix.plague(isOn(), draw(3, 20), this::copy, 2, 20);
    mix.plague(isOn(), draw(3, 20), this::flip, 1, 2);
  }

  private long draw(int lowSeconds, int highSeconds) {
    return random.logUniform(lowSeconds * SECOND, highSeconds * SECOND);
  }

  /** Delays the first start of each initial member with probability 1/3. */
  private void startLate() {
    for (int slot = 0; slot < cluster.protocol().foundings().founders(); slot++) {
      if (random.nextInt(3) == 0) {
        long late = random.logUniform(SECOND / 10, 15 * SECOND);
        nemesis.strike(new DirectoryFault.StartsLate(cluster.id(slot), late), late);
      }
    }
  }

  private Fault copy() {
    int[] starts = {1, 2, 10};
    return new DirectoryFault.CopyDirectory(
        mix.anyNode(), starts[random.nextInt(starts.length)], random.nextBoolean());
  }

  private Fault flip() {
    return new DirectoryFault.Flip(mix.anyNode(), random.logUniform(SECOND / 5, 10 * SECOND));
  }
}
