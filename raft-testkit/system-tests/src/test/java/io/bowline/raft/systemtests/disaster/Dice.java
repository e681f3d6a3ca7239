package io.bowline.raft.systemtests.disaster;

import java.util.List;
import java.util.SplittableRandom;

/// Seeded random choices.
record Dice(SplittableRandom random) {
  Dice(long seed) {
    this(new SplittableRandom(seed));
  }

  boolean percent(int chance) {
    return random.nextInt(100) < chance;
  }

  /// Both bounds are inclusive.
  int between(int low, int high) {
    return random.nextInt(low, high + 1);
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /// Returns dice whose use does not affect these.
  Dice split() {
    return new Dice(random.split());
  }
}
