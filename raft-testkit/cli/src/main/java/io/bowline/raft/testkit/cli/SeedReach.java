package io.bowline.raft.testkit.cli;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Records which seeds reach each mutant. Runs are deterministic, so a seed that never reaches the
 * mutated code cannot detect the mutant and is skipped.
 */
final class SeedReach {
  private final Map<String, List<Long>> seeds = new HashMap<>();

  private SeedReach() {}

  /**
   * Runs the campaign with all mutants disabled, for the time limit of one mutant.
   *
   * @throws IllegalStateException if the campaign fails, because every mutant would then count as
   *     killed
   */
  static SeedReach survey(Hunt hunt, SleepingMutants asleep)
      throws IOException, InterruptedException {
    SeedReach reach = new SeedReach();
    try (ChildJvm child = hunt.start(asleep.classes())) {
      for (long seed = Hunt.firstOf(1); ; seed++) {
        List<String> words = child.words();
        if (words == null || words.isEmpty() || words.get(0).equals(HuntProbe.FOUND)) {
          throw new IllegalStateException(
              "the campaign fails without any mutant; see simulate --replay " + seed);
        }
        if (words.get(0).equals(HuntProbe.NOTHING)) {
          return reach;
        }
        for (String key : asleep.keys(words.get(4))) {
          reach.seeds.computeIfAbsent(key, any -> new ArrayList<>()).add(seed);
        }
      }
    }
  }

  /** Returns the seeds that reach the mutant, in campaign order. */
  List<Long> of(Mutant mutant) {
    return seeds.getOrDefault(mutant.key(), List.of());
  }
}
