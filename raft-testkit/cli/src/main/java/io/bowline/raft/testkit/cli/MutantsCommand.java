package io.bowline.raft.testkit.cli;

import io.bowline.raft.testkit.campaign.Campaign;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import me.tongfei.progressbar.ProgressBar;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The {@code mutants} command, which mutates copies of the sources and reports the surviving
 * mutants.
 */
@Command(
    name = "mutants",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description = {
      "Runs mutation tests on raft-core.",
      "Tests a random sample of mutants with the default campaign and the unit "
          + "tests. Results are saved, so an interrupted run resumes.",
      "Exit code: 0 all mutants killed or declared equivalent, 1 otherwise, 2 wrong" + " usage."
    })
final class MutantsCommand implements Callable<Integer> {
  @Option(
      names = "--packages",
      split = "\\s*,\\s*",
      splitSynopsisLabel = ",",
      defaultValue = "core,runtime,storage",
      description = "Packages to mutate, relative to io.bowline.raft.")
  List<String> packages = List.of();

  @Option(names = "--sample", defaultValue = "100", description = "Number of mutants to test.")
  int size;

  @Option(
      names = "--seed",
      description = "Seed for sampling. Default: a random seed, which is printed.")
  @Nullable Long seed;

  @Option(
      names = "--limit",
      defaultValue = "40",
      description = "CPU seconds of simulation per mutant.")
  long limitSeconds;

  @Option(
      names = "--workers",
      defaultValue = "2",
      description = "Number of mutants to test in parallel.")
  int workers;

  @Option(
      names = "--tests",
      defaultValue = "raft-core/target/test-classes",
      description = "Directory of compiled unit tests, relative to --root, or 'none' to skip them.")
  String tests = "";

  @Option(
      names = "--test-limit",
      defaultValue = "30",
      description = "Seconds of unit tests per mutant, measured on unmodified code.")
  long testLimitSeconds;

  @Option(
      names = "--results",
      defaultValue = "target/mutants.tsv",
      description = "File that stores results between runs.")
  Path results = Path.of("target", "mutants.tsv");

  @Option(
      names = "--equivalent",
      defaultValue = "raft-testkit/src/test/resources/equivalent.mutants",
      description = "File that lists the equivalent mutants, relative to --root.")
  Path equivalent = Path.of("raft-testkit", "src", "test", "resources", "equivalent.mutants");

  @Option(
      names = "--again",
      description = "Retest the surviving mutants, for example after adding checks.")
  boolean again;

  @Option(names = "--root", defaultValue = ".", description = "Root of the source checkout.")
  Path root = Path.of(".");

  @Spec CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  @Override
  public Integer call() throws IOException, InterruptedException, ExecutionException {
    List<Path> folders = folders();
    if (size < 1 || limitSeconds < 1 || workers < 1) {
      throw wrong("--sample, --limit and --workers must be at least 1");
    }
    String problem = tests.equals("none") ? null : UnitTests.problem(root.resolve(tests));
    if (problem != null) {
      throw wrong(problem);
    }
    long from = seed == null ? Campaign.freshSeed() : seed;
    System.out.println("sampling with seed " + from + "; repeat with --seed " + from);
    List<Mutant> all = MutantSample.all(root, folders);
    JudgedMutants judged = judged();
    MutantSample sample = sample(all, from, judged);
    if (sample.hasUntried()) {
      hunt(sample);
    }
    MutantTable table = new MutantTable(sample, judged, judged.gone(all));
    System.out.print(table);
    return table.holds() ? 0 : 1;
  }

  private List<Path> folders() {
    String problem = Hunt.problem(root);
    if (problem != null) {
      throw wrong(problem);
    }
    List<Path> folders = new ArrayList<>();
    for (String name : packages) {
      Path folder = root.resolve("raft-core/src/main/java/io/bowline/raft").resolve(name);
      if (!Files.isDirectory(folder)) {
        throw wrong("--packages=" + name + ": there is no folder " + folder);
      }
      folders.add(folder);
    }
    return folders;
  }

  private JudgedMutants judged() throws IOException {
    try {
      return JudgedMutants.read(root.resolve(equivalent));
    } catch (IllegalArgumentException e) {
      throw wrong("--equivalent=" + e.getMessage());
    }
  }

  private MutantSample sample(List<Mutant> all, long from, JudgedMutants judged)
      throws IOException {
    Path parent = results.toAbsolutePath().getParent();
    if (parent != null) {
      Files.createDirectories(parent);
    }
    try {
      MutantSample sample = MutantSample.of(all, from, size, judged, results);
      if (again) {
        sample.forgetLived();
      }
      return sample;
    } catch (IllegalArgumentException e) {
      throw wrong("--results=" + results + ": " + e.getMessage() + "; name another file");
    }
  }

  private @Nullable UnitTests tests(SleepingMutants asleep) throws IOException {
    if (tests.equals("none")) {
      return null;
    }
    KnownTests known = KnownTests.read(results.resolveSibling("mutants-tests.json"), asleep);
    return new UnitTests(root.resolve("raft-core"), root.resolve(tests), known, testLimitSeconds);
  }

  private void hunt(MutantSample sample)
      throws IOException, InterruptedException, ExecutionException {
    Path work = results.resolveSibling("mutated");
    Hunt hunt = new Hunt(root, work, 1, limitSeconds, line -> {});
    try (ProgressBar bar = Progress.bar("mutants", size, "");
        Workers threads = new Workers(workers)) {
      bar.setExtraMessage("compiles");
      SleepingMutants asleep =
          SleepingMutants.compile(root, work.resolve("asleep"), sample.upcoming());
      bar.setExtraMessage("measuring mutant coverage");
      UnitTests unitTests = tests(asleep);
      if (unitTests != null) {
        unitTests.surveys(asleep, workers).forEach(threads::start);
      }
      SeedReach reach = SeedReach.survey(hunt, asleep);
      threads.await();
      for (int i = 0; i < workers; i++) {
        threads.start(
            () -> {
              work(sample, new MutantHunt(root, work, hunt, asleep, reach, unitTests), bar);
              return null;
            });
      }
      threads.await();
      bar.stepTo(sample.done());
    } finally {
      Hunt.delete(work);
    }
  }

  private static void work(MutantSample sample, MutantHunt attempts, ProgressBar bar)
      throws IOException, InterruptedException {
    try (attempts) {
      for (Mutant mutant = sample.take(); mutant != null; mutant = sample.take()) {
        bar.stepTo(sample.done());
        MutantResult result = attempts.attempt(mutant);
        sample.ended(mutant, result);
        bar.setExtraMessage(result.where() + " " + result.verdict() + " " + result.by());
      }
    }
  }

  private CommandLine.ParameterException wrong(String what) {
    return new CommandLine.ParameterException(spec.commandLine(), what);
  }
}
