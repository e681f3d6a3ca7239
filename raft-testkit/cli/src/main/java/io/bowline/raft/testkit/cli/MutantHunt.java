package io.bowline.raft.testkit.cli;

import io.bowline.raft.testkit.campaign.MutantCompiler;
import io.bowline.raft.testkit.cli.MutantResult.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tests one mutant at a time with the simulator and the unit tests. The simulator detects most
 * mutants in its first few runs or never, so the unit tests run between those runs and the rest of
 * the campaign. Not thread-safe.
 */
final class MutantHunt implements AutoCloseable {
  private static final int FIRST_RUNS = 12;

  private final Path root;
  private final Path work;
  private final Hunt hunt;
  private final SleepingMutants asleep;
  private final SeedReach reach;
  private final @Nullable UnitTests tests;
  private final MutantCompiler compiler = new MutantCompiler(ChildJvm.classPath());

  /** The reused JVM with the switchable mutants. Null before first use and after a hang. */
  private @Nullable ChildJvm warm;

  MutantHunt(
      Path root,
      Path work,
      Hunt hunt,
      SleepingMutants asleep,
      SeedReach reach,
      @Nullable UnitTests tests) {
    this.root = root;
    this.work = work;
    this.hunt = hunt;
    this.asleep = asleep;
    this.reach = reach;
    this.tests = tests;
  }

  MutantResult attempt(Mutant mutant) throws IOException, InterruptedException {
    int number = asleep.number(mutant);
    if (number != 0) {
      return attemptAsleep(mutant, number);
    }
    Path classes = work.resolve(mutant.key());
    try {
      String text = mutant.apply(Files.readString(root.resolve(mutant.file())));
      return compiler.compile(Map.of(mutant.file(), text), classes).isEmpty()
          ? judge(mutant, hunt.hunt(mutant.key(), "", classes), classes, number)
          : result(mutant, Verdict.NONE, "", 0);
    } finally {
      Hunt.delete(classes);
    }
  }

  private MutantResult attemptAsleep(Mutant mutant, int number)
      throws IOException, InterruptedException {
    List<Long> seeds = reach.of(mutant);
    int first = Math.min(FIRST_RUNS, seeds.size());
    HuntResult begun = huntAsleep(mutant, number, seeds.subList(0, first));
    MutantResult early = judge(mutant, begun, asleep.classes(), number);
    if (early.verdict() != Verdict.LIVED) {
      return early;
    }
    HuntResult rest = huntAsleep(mutant, number, seeds.subList(first, seeds.size()));
    double seconds = begun.medianSeconds() + rest.medianSeconds();
    return result(mutant, rest.found() ? Verdict.SEEN : Verdict.LIVED, rest.check(), seconds);
  }

  private HuntResult huntAsleep(Mutant mutant, int number, List<Long> seeds)
      throws IOException, InterruptedException {
    ChildJvm child = warm;
    if (child == null) {
      child = hunt.startAsleep(asleep.classes());
      warm = child;
    }
    child.tell(number + seeds.stream().map(seed -> " " + seed).collect(Collectors.joining()));
    HuntResult hunted = hunt.follow(mutant.key(), "", child);
    if (hunted.check().equals(Hunt.HANGS)) {
      child.close();
      warm = null;
    }
    return hunted;
  }

  private MutantResult judge(Mutant mutant, HuntResult hunted, Path classes, int number)
      throws IOException, InterruptedException {
    double seconds = hunted.medianSeconds();
    if (hunted.found()) {
      return result(mutant, Verdict.SEEN, hunted.check(), seconds);
    }
    String killer = tests == null ? "" : tests.killer(mutant, classes, number);
    Verdict verdict = killer.isEmpty() ? Verdict.LIVED : Verdict.TESTED;
    return result(mutant, verdict, killer.replace('\t', ' '), seconds);
  }

  private static MutantResult result(Mutant mutant, Verdict verdict, String by, double seconds) {
    String where = mutant.folder() + " " + mutant.place() + ":" + mutant.line();
    return new MutantResult(mutant.key(), verdict, by, seconds, where);
  }

  @Override
  public void close() throws IOException {
    ChildJvm child = warm;
    if (child != null) {
      child.close();
    }
    compiler.close();
  }
}
