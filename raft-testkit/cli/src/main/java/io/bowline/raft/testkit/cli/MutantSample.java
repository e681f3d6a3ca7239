package io.bowline.raft.testkit.cli;

import io.bowline.raft.testkit.cli.MutantResult.Verdict;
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
 * Which mutants are tried, and what became of them. The seed gives each mutant its place in the
 * queue by its text alone: where code has changed, the rest of the sample stays, and so do its
 * results. Safe for several threads.
 */
final class MutantSample {
  private final List<Mutant> queue;
  private final int size;
  private final JudgedMutants judged;
  private final Path results;
  private final Map<String, MutantResult> known = new LinkedHashMap<>();
  private int next;
  private int open;
  private final Set<Mutant> drawn = new HashSet<>();

  private MutantSample(List<Mutant> queue, int size, JudgedMutants judged, Path results) {
    this.queue = queue;
    this.size = size;
    this.judged = judged;
    this.results = results;
  }

  /** All mutants of some packages, which are folders with sources, and of those within them. */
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

  /** A sample of that size, with what is known of it. */
  static MutantSample of(List<Mutant> all, long seed, int size, JudgedMutants judged, Path results)
      throws IOException {
    Map<Mutant, Long> places = new LinkedHashMap<>();
    for (Mutant mutant : all) {
      long key = Long.parseLong(mutant.key(), 16);
      places.put(mutant, new SplittableRandom(seed * 31 + key).nextLong());
    }
    List<Mutant> queue = new ArrayList<>(all);
    queue.sort(Comparator.comparing((Mutant mutant) -> places.getOrDefault(mutant, 0L)));
    MutantSample sample = new MutantSample(queue, size, judged, results);
    if (Files.exists(results)) {
      for (String line : Files.readAllLines(results)) {
        MutantResult result = MutantResult.parse(line);
        sample.known.put(result.key(), result);
      }
    }
    return sample;
  }

  /** Those that will be taken, and some to spare for others that do not compile. */
  synchronized List<Mutant> upcoming() {
    return queue.stream()
        .limit(Math.min(size + size / 2L, MutantSwitch.NUMBERS - 1))
        .filter(mutant -> !known.containsKey(mutant.key()) && judged.reason(mutant) == null)
        .toList();
  }

  /** Whether a mutant of the sample is still to be tried. */
  synchronized boolean hasUntried() {
    for (; drawn.size() + open < size && next < queue.size(); next++) {
      Mutant mutant = queue.get(next);
      MutantResult result = known.get(mutant.key());
      if (result == null && judged.reason(mutant) == null) {
        return true;
      }
      if (result == null || result.verdict() != Verdict.NONE) {
        drawn.add(mutant);
      }
    }
    return false;
  }

  /** The next one that nobody has tried or judged; null when the sample is full. */
  synchronized @Nullable Mutant take() {
    if (!hasUntried()) {
      return null;
    }
    open++;
    return queue.get(next++);
  }

  /** Keeps what became of one; one that does not compile is none, and another takes its place. */
  synchronized void ended(Mutant mutant, MutantResult result) throws IOException {
    open--;
    known.put(result.key(), result);
    if (result.verdict() != Verdict.NONE) {
      drawn.add(mutant);
    }
    Files.writeString(
        results, result.line() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  /** Forgets what lived, for more is checked now; for good, so that this too can be stopped. */
  synchronized void forgetLived() throws IOException {
    known.values().removeIf(result -> result.verdict() == Verdict.LIVED);
    Files.write(results, known.values().stream().map(MutantResult::line).toList());
  }

  synchronized int done() {
    return drawn.size();
  }

  /** Those that count, in the sample's order, whichever worker was ready first. */
  synchronized List<Mutant> drawn() {
    return queue.stream().filter(drawn::contains).toList();
  }

  synchronized @Nullable MutantResult result(Mutant mutant) {
    return known.get(mutant.key());
  }
}
