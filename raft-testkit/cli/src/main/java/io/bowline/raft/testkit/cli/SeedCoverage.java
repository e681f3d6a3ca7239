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
final class SeedCoverage {
  private final Map<String, List<Long>> seeds = new HashMap<>();

  private SeedCoverage() {}

  /**
   * Runs the campaign with all mutants disabled, for the time limit of one mutant.
   *
   * @throws IllegalStateException if the campaign fails, because every mutant would then count as
   *     killed
   */
  static SeedCoverage measure(SeededBugRunner hunt, SwitchableMutants switchable)
      throws IOException, InterruptedException {
    SeedCoverage reach = new SeedCoverage();
    try (ChildJvm child = hunt.start(switchable.classes())) {
      for (long seed = SeededBugRunner.firstSeedOf(1); ; seed++) {
        List<String> fields = child.receive();
        if (fields == null
            || fields.isEmpty()
            || fields.get(0).equals(SeededBugSimulationProcess.FOUND)) {
          throw new IllegalStateException(
              "the campaign fails without any mutant; see simulate --replay " + seed);
        }
        if (fields.get(0).equals(SeededBugSimulationProcess.NOTHING)) {
          return reach;
        }
        for (String key : switchable.keys(fields.get(4))) {
          reach.seeds.computeIfAbsent(key, any -> new ArrayList<>()).add(seed);
        }
      }
    }
  }

  /** Returns the seeds that reach the mutant, in campaign order. */
  List<Long> seedsReaching(Mutant mutant) {
    return seeds.getOrDefault(mutant.key(), List.of());
  }
}
