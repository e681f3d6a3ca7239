package io.bowline.raft.testkit.cli.mutation;

import io.bowline.raft.testkit.cli.ChildJvm;
import io.bowline.raft.testkit.cli.SeededBugRunner;
import io.bowline.raft.testkit.cli.SeededBugSimulationProcess;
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
   * Runs simulations with all mutants disabled, and records which mutants' code each seed executes.
   * It runs for as long as one mutant may be tested.
   *
   * @throws IllegalStateException if a simulation fails, because every mutant would then wrongly
   *     count as detected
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
              "cannot test mutants, because a simulation fails even on unmodified "
                  + "code; see simulate --replay "
                  + seed);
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

  /**
   * Returns the seeds whose simulations execute the mutated code, in the order in which they ran.
   */
  List<Long> seedsReaching(Mutant mutant) {
    return seeds.getOrDefault(mutant.key(), List.of());
  }
}
