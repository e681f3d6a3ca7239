package io.bowline.raft.testkit.cli;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The seeds whose runs reach each sleeping mutant. One seed is one run: where the code does not
 * come to an edit, the run with it is the run without it, and can be left out.
 */
final class SeedReach {
  private final Map<String, List<Long>> seeds = new HashMap<>();

  private SeedReach() {}

  /**
   * Runs the campaign once with all mutants asleep, for as long as one of them is hunted.
   *
   * @throws IllegalStateException if it fails: each mutant would count as seen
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

  /** In the campaign's order. */
  List<Long> of(Mutant mutant) {
    return seeds.getOrDefault(mutant.key(), List.of());
  }
}
