package io.bowline.raft.testkit.cli.mutation;

import io.bowline.raft.testkit.cli.mutation.MutantResult.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * A random sample of mutants and their results. The sample is the start of a pseudo-random ordering
 * of all mutants. A mutant's sort key depends only on the seed and the text of its edit, so after a
 * code change the unaffected mutants keep their order and their saved results. Thread-safe.
 */
final class MutantSample {
  private final List<Mutant> queue;
  private final int size;
  private final EquivalentMutants equivalents;
  private final Path results;
  private final Map<String, MutantResult> known = new LinkedHashMap<>();
  private int next;
  private int inProgress;
  private final Set<Mutant> drawn = new HashSet<>();

  private MutantSample(List<Mutant> queue, int size, EquivalentMutants equivalents, Path results) {
    this.queue = queue;
    this.size = size;
    this.equivalents = equivalents;
    this.results = results;
  }

  /** Returns all mutants of the sources in the given directories and their subdirectories. */
  static List<Mutant> all(Path root, List<Path> packages) throws IOException {
    List<Mutant> all = new ArrayList<>();
    for (Path folder : packages) {
      List<Path> files;
      try (Stream<Path> list = Files.walk(folder)) {
        files = list.filter(file -> file.toString().endsWith(".java")).sorted().toList();
      }
      for (Path file : files) {
        String name = root.relativize(file).toString().replace('\\', '/');
        all.addAll(
            Mutator.mutants(ToolProvider.getSystemJavaCompiler(), name, Files.readString(file)));
      }
    }
    return all;
  }

  /** Creates a sample and loads any saved results. */
  static MutantSample of(
      List<Mutant> all, long seed, int size, EquivalentMutants equivalents, Path results)
      throws IOException {
    Map<Mutant, Long> places = new LinkedHashMap<>();
    for (Mutant mutant : all) {
      long key = Long.parseLong(mutant.key(), 16);
      places.put(mutant, new SplittableRandom(seed * 31 + key).nextLong());
    }
    List<Mutant> queue = new ArrayList<>(all);
    queue.sort(Comparator.comparing((Mutant mutant) -> places.getOrDefault(mutant, 0L)));
    MutantSample sample = new MutantSample(queue, size, equivalents, results);
    if (Files.exists(results)) {
      for (String line : Files.readAllLines(results)) {
        MutantResult result = MutantResult.parse(line);
        sample.known.put(result.key(), result);
      }
    }
    return sample;
  }

  /** Returns the mutants still to be tested, plus spares to replace any that do not compile. */
  synchronized List<Mutant> upcoming() {
    return queue.stream()
        .limit(Math.min(size + size / 2L, MutantSwitch.NUMBER_LIMIT - 1))
        .filter(mutant -> !known.containsKey(mutant.key()) && equivalents.reason(mutant) == null)
        .toList();
  }

  /** Whether a mutant of the sample is still to be tried. */
  synchronized boolean hasUntried() {
    for (; drawn.size() + inProgress < size && next < queue.size(); next++) {
      Mutant mutant = queue.get(next);
      MutantResult result = known.get(mutant.key());
      if (result == null && equivalents.reason(mutant) == null) {
        return true;
      }
      if (result == null || result.verdict() != Verdict.NONE) {
        drawn.add(mutant);
      }
    }
    return false;
  }

  /**
   * Takes the next mutant that is neither tested nor declared equivalent, or returns null if the
   * sample is full.
   */
  synchronized @Nullable Mutant take() {
    if (!hasUntried()) {
      return null;
    }
    inProgress++;
    return queue.get(next++);
  }

  /** Saves a result. A mutant that does not compile does not count towards the sample size. */
  synchronized void recordResult(Mutant mutant, MutantResult result) throws IOException {
    inProgress--;
    known.put(result.key(), result);
    if (result.verdict() != Verdict.NONE) {
      drawn.add(mutant);
    }
    Files.writeString(
        results, result.line() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  /**
   * Discards the results of the mutants that no test detected, so that they are tested again. Also
   * removes them from the results file, so that an interrupted retest can resume.
   */
  synchronized void resetSurvivors() throws IOException {
    known.values().removeIf(result -> result.verdict() == Verdict.LIVED);
    Files.write(results, known.values().stream().map(MutantResult::line).toList());
  }

  synchronized int finishedCount() {
    return drawn.size();
  }

  /** Returns the finished mutants in sample order, regardless of the order of completion. */
  synchronized List<Mutant> drawn() {
    return queue.stream().filter(drawn::contains).toList();
  }

  synchronized @Nullable MutantResult result(Mutant mutant) {
    return known.get(mutant.key());
  }
}
