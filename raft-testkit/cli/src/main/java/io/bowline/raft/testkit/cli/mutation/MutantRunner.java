package io.bowline.raft.testkit.cli.mutation;

import io.bowline.raft.testkit.campaign.MutantCompiler;
import io.bowline.raft.testkit.cli.BugDetectionResult;
import io.bowline.raft.testkit.cli.ChildJvm;
import io.bowline.raft.testkit.cli.SeededBugRunner;
import io.bowline.raft.testkit.cli.mutation.MutantResult.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether a mutant is detected, in three steps: a few simulation runs, then the unit tests,
 * then the remaining simulation runs. The remaining runs come last because the simulator detects
 * most mutants either in its first few runs or never. Not thread-safe.
 */
final class MutantRunner implements AutoCloseable {
  private static final int FIRST_RUNS = 12;

  private final Path root;
  private final Path work;
  private final SeededBugRunner hunt;
  private final SwitchableMutants switchable;
  private final SeedCoverage coverage;
  private final @Nullable UnitTestRunner tests;
  private final MutantCompiler compiler = new MutantCompiler(ChildJvm.classPath());

  /**
   * A child JVM that contains many mutants and enables one at a time, so it can be reused. Null
   * before first use and after it hangs.
   */
  private @Nullable ChildJvm warmJvm;

  MutantRunner(
      Path root,
      Path work,
      SeededBugRunner hunt,
      SwitchableMutants switchable,
      SeedCoverage coverage,
      @Nullable UnitTestRunner tests) {
    this.root = root;
    this.work = work;
    this.hunt = hunt;
    this.switchable = switchable;
    this.coverage = coverage;
    this.tests = tests;
  }

  MutantResult attempt(Mutant mutant) throws IOException, InterruptedException {
    int number = switchable.number(mutant);
    if (number != 0) {
      return attemptSwitchable(mutant, number);
    }
    Path classes = work.resolve(mutant.key());
    try {
      String text = mutant.apply(Files.readString(root.resolve(mutant.file())));
      return compiler.compile(Map.of(mutant.file(), text), classes).isEmpty()
          ? classify(mutant, hunt.hunt(mutant.key(), "", classes), classes, number)
          : result(mutant, Verdict.NONE, "", 0);
    } finally {
      SeededBugRunner.delete(classes);
    }
  }

  private MutantResult attemptSwitchable(Mutant mutant, int number)
      throws IOException, InterruptedException {
    List<Long> seeds = coverage.seedsReaching(mutant);
    int first = Math.min(FIRST_RUNS, seeds.size());
    BugDetectionResult begun = simulateSwitchable(mutant, number, seeds.subList(0, first));
    MutantResult early = classify(mutant, begun, switchable.classes(), number);
    if (early.verdict() != Verdict.LIVED) {
      return early;
    }
    BugDetectionResult rest =
        simulateSwitchable(mutant, number, seeds.subList(first, seeds.size()));
    double seconds = begun.medianSeconds() + rest.medianSeconds();
    return result(mutant, rest.found() ? Verdict.SEEN : Verdict.LIVED, rest.check(), seconds);
  }

  private BugDetectionResult simulateSwitchable(Mutant mutant, int number, List<Long> seeds)
      throws IOException, InterruptedException {
    ChildJvm child = warmJvm;
    if (child == null) {
      child = hunt.startMutantProbe(switchable.classes());
      warmJvm = child;
    }
    child.send(number + seeds.stream().map(seed -> " " + seed).collect(Collectors.joining()));
    BugDetectionResult hunted = hunt.collectResult(mutant.key(), "", child);
    if (hunted.check().equals(SeededBugRunner.HANGS)) {
      child.close();
      warmJvm = null;
    }
    return hunted;
  }

  private MutantResult classify(Mutant mutant, BugDetectionResult hunted, Path classes, int number)
      throws IOException, InterruptedException {
    double seconds = hunted.medianSeconds();
    if (hunted.found()) {
      return result(mutant, Verdict.SEEN, hunted.check(), seconds);
    }
    String killer = tests == null ? "" : tests.findKillingTest(mutant, classes, number);
    Verdict verdict = killer.isEmpty() ? Verdict.LIVED : Verdict.TESTED;
    return result(mutant, verdict, killer.replace('\t', ' '), seconds);
  }

  private static MutantResult result(Mutant mutant, Verdict verdict, String by, double seconds) {
    String where = mutant.packageName() + " " + mutant.place() + ":" + mutant.line();
    return new MutantResult(mutant.key(), verdict, by, seconds, where);
  }

  @Override
  public void close() throws IOException {
    ChildJvm child = warmJvm;
    if (child != null) {
      child.close();
    }
    compiler.close();
  }
}
