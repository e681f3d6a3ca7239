package io.bowline.raft.testkit.cli.mutation;

import io.bowline.raft.testkit.campaign.MutantCompiler;
import io.bowline.raft.testkit.cli.ChildJvm;
import io.bowline.raft.testkit.cli.SeededBugRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Many mutants compiled into one set of classes, each disabled until {@link MutantSwitch} enables
 * it. One JVM can then test them all. A new JVM for each mutant would spend most of its short run
 * on JIT compilation. Read-only once compiled, and shared between threads.
 */
final class SwitchableMutants {
  private final Path classes;
  private final Map<String, Integer> numbers = new LinkedHashMap<>();

  private final Set<String> requestedKeys = new TreeSet<>();

  private SwitchableMutants(Path classes) {
    this.classes = classes;
  }

  /** Compiles the mutants together, skipping any that overlap another or do not compile. */
  static SwitchableMutants compile(Path root, Path classes, List<Mutant> mutants)
      throws IOException {
    SeededBugRunner.delete(classes);
    SwitchableMutants all = new SwitchableMutants(classes);
    Map<String, List<Mutant>> files = new LinkedHashMap<>();
    for (Mutant mutant : mutants) {
      files.computeIfAbsent(mutant.file(), file -> new ArrayList<>()).add(mutant);
      all.requestedKeys.add(mutant.key());
    }
    int before = 0;
    try (MutantCompiler compiler = new MutantCompiler(ChildJvm.classPath())) {
      for (Map.Entry<String, List<Mutant>> file : files.entrySet()) {
        String text = Files.readString(root.resolve(file.getKey()));
        all.add(compiler, file.getKey(), text, file.getValue(), before);
        before += file.getValue().size();
      }
    }
    return all;
  }

  private void add(
      MutantCompiler compiler, String file, String text, List<Mutant> mutants, int before)
      throws IOException {
    Map<Mutant, Integer> included = new LinkedHashMap<>();
    for (Mutant mutant : mutants) {
      if (included.keySet().stream().noneMatch(mutant::overlaps)) {
        included.put(mutant, before + included.size() + 1);
      }
    }
    // If the mutants do not compile together, add them one by one and skip those that fail.
    if (!compiles(compiler, file, text, included)) {
      Map<Mutant, Integer> all = included;
      included = new LinkedHashMap<>();
      for (Map.Entry<Mutant, Integer> next : all.entrySet()) {
        included.put(next.getKey(), next.getValue());
        if (!compiles(compiler, file, text, included)) {
          included.remove(next.getKey());
        }
      }
      compiles(compiler, file, text, included);
    }
    included.forEach((mutant, number) -> numbers.put(mutant.key(), number));
  }

  private boolean compiles(
      MutantCompiler compiler, String file, String text, Map<Mutant, Integer> included)
      throws IOException {
    List<Mutant> lastToFirst = new ArrayList<>(included.keySet());
    lastToFirst.sort(Comparator.comparingInt(Mutant::start).reversed());
    String all = text;
    for (Mutant mutant : lastToFirst) {
      all = mutant.applySwitchable(all, included.getOrDefault(mutant, 0));
    }
    return compiler.compile(Map.of(file, all), classes).isEmpty();
  }

  Path classes() {
    return classes;
  }

  /**
   * Returns the number that enables the mutant in {@code MutantSwitch}, or 0 if these classes do
   * not contain the mutant and it must be compiled separately.
   */
  int number(Mutant mutant) {
    return numbers.getOrDefault(mutant.key(), 0);
  }

  /**
   * Returns the keys of all mutants passed to {@code compile}, including those left out because
   * they overlap another or do not compile.
   */
  Set<String> requestedKeys() {
    return requestedKeys;
  }

  /** Returns the keys of the compiled mutants. */
  Set<String> keys() {
    return new TreeSet<>(numbers.keySet());
  }

  /**
   * Converts a comma-separated list of mutant numbers, as {@code MutantSwitch} uses them, to the
   * keys of those mutants.
   */
  Set<String> keys(String numberList) {
    Set<String> some = Set.of(numberList.split(",", -1));
    Set<String> keys = keys();
    keys.removeIf(key -> !some.contains(String.valueOf(numbers.get(key))));
    return keys;
  }
}
