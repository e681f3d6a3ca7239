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

/** Makes slips in copies of the sources, and counts those that nothing sees. */
@Command(
    name = "mutants",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description = {
      "Makes mutants of the sources, one edit each, draws a sample, and runs the default campaign",
      "and then the unit tests on each until one sees it. Keeps its results, and goes on where it",
      "was stopped. Exit code: 0 each is killed or judged equivalent, 1 not all, 2 wrong usage."
    })
final class MutantsCommand implements Callable<Integer> {
  @Option(
      names = "--packages",
      split = "\\s*,\\s*",
      splitSynopsisLabel = ",",
      defaultValue = "core,runtime,storage",
      description = "Of io.bowline.raft in raft-core.")
  List<String> packages = List.of();

  @Option(names = "--sample", defaultValue = "100", description = "How many are tried.")
  int size;

  @Option(names = "--seed", description = "Of the sample; default: a fresh one, which is printed.")
  @Nullable Long seed;

  @Option(
      names = "--limit",
      defaultValue = "40",
      description = "Seconds of work for the campaign on each.")
  long limitSeconds;

  @Option(names = "--workers", defaultValue = "2", description = "Mutants beside one another.")
  int workers;

  @Option(
      names = "--tests",
      defaultValue = "raft-core/target/test-classes",
      description = "Compiled unit tests, below the root; none: campaigns alone.")
  String tests = "";

  @Option(
      names = "--test-limit",
      defaultValue = "30",
      description = "Seconds for the tests that reach a mutant, as they take without it.")
  long testLimitSeconds;

  @Option(
      names = "--results",
      defaultValue = "target/mutants.tsv",
      description = "Kept from run to run.")
  Path results = Path.of("target", "mutants.tsv");

  @Option(
      names = "--equivalent",
      defaultValue = "raft-testkit/src/test/resources/equivalent.mutants",
      description = "Those that change nothing, with the reasons, below the root.")
  Path equivalent = Path.of("raft-testkit", "src", "test", "resources", "equivalent.mutants");

  @Option(names = "--again", description = "Try those that lived once more: there are new checks.")
  boolean again;

  @Option(names = "--root", defaultValue = ".", description = "The checkout with the sources.")
  Path root = Path.of(".");

  @Spec CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  @Override
  public Integer call() throws IOException, InterruptedException, ExecutionException {
    List<Path> folders = folders();
    if (size < 1 || limitSeconds < 1 || workers < 1) {
      throw wrong("--sample, --limit and --workers are 1 or more");
    }
    String problem = tests.equals("none") ? null : UnitTests.problem(root.resolve(tests));
    if (problem != null) {
      throw wrong(problem);
    }
    long from = seed == null ? Campaign.freshSeed() : seed;
    System.out.println("the sample of seed " + from + "; the same again: --seed " + from);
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
      bar.setExtraMessage("looks which runs and tests reach them");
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
