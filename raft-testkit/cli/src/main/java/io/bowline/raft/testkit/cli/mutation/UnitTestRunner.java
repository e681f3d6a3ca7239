package io.bowline.raft.testkit.cli.mutation;

import io.bowline.raft.testkit.cli.ChildJvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Runs a module's unit tests against mutants. A baseline run on unmodified code measures each
 * test's duration and mutant coverage. Tests that fail in the baseline are excluded.
 */
final class UnitTestRunner {
  /**
   * A test's timeout is its duration on unmodified code times this factor, plus an allowance for
   * JVM startup.
   */
  private static final int TIMEOUT_FACTOR = 10;

  private static final long START_MILLIS = 40_000;

  private final Path module;
  private final Path classes;
  private final MutantCoverageCache coverage;
  private final long limitMillis;

  /**
   * Creates a runner.
   *
   * @param module the tests' working directory
   * @param classes the directory of compiled tests
   * @param limitSeconds time budget per mutant, in terms of baseline durations
   */
  UnitTestRunner(Path module, Path classes, MutantCoverageCache coverage, long limitSeconds) {
    this.module = module;
    this.classes = classes;
    this.coverage = coverage;
    this.limitMillis = TimeUnit.SECONDS.toMillis(limitSeconds);
  }

  /** Returns an error message if the tests cannot run, otherwise null. */
  static @Nullable String validateSetup(Path classes) {
    try {
      Class.forName("org.junit.platform.launcher.Launcher");
    } catch (ClassNotFoundException e) {
      return "the class path has no JUnit: add -Dexec.classpathScope=test, or use --tests=none";
    }
    return Files.isDirectory(classes)
        ? null
        : "--tests=" + classes + ": there is no such folder; compile the tests, or use none";
  }

  /**
   * Returns at most {@code parts} tasks that run test classes on unmodified code, to measure their
   * duration and which mutants they reach. Classes with cached measurements are skipped.
   */
  List<Callable<Void>> baselineTasks(SwitchableMutants switchable, int parts) throws IOException {
    Map<String, Long> checksums = checksums();
    List<String> unknown = coverage.unmeasuredClasses(checksums);
    List<Callable<Void>> surveys = new ArrayList<>();
    for (int part = 0; part < Math.min(parts, unknown.size()); part++) {
      Map<String, Long> some = new TreeMap<>();
      for (int i = part; i < unknown.size(); i += parts) {
        some.put(unknown.get(i), checksums.get(unknown.get(i)));
      }
      surveys.add(
          () -> {
            measureBaseline(switchable, some);
            return null;
          });
    }
    return surveys;
  }

  private void measureBaseline(SwitchableMutants switchable, Map<String, Long> checksums)
      throws IOException, InterruptedException {
    List<String> main = new ArrayList<>(List.of(TestCoverageProcess.class.getName()));
    main.addAll(checksums.keySet());
    try (ChildJvm child = start(switchable.classes(), main)) {
      for (Map.Entry<String, Long> one : checksums.entrySet()) {
        coverage.add(one.getKey(), one.getValue(), testsOf(one.getKey(), child, switchable));
      }
    }
  }

  private static List<MutantCoverageCache.Test> testsOf(
      String name, ChildJvm child, SwitchableMutants switchable) throws InterruptedException {
    List<MutantCoverageCache.Test> tests = new ArrayList<>();
    while (true) {
      List<String> fields = child.receive();
      if (fields == null || fields.isEmpty()) {
        throw new IllegalStateException(name + " hangs or exits even without a mutant");
      }
      if (fields.size() == 1) {
        return tests;
      }
      long millis = Long.parseLong(fields.get(2));
      tests.add(
          new MutantCoverageCache.Test(
              name, fields.get(1), millis, switchable.keys(fields.get(3))));
    }
  }

  /** Returns the checksum of each test class file, by class name. */
  private Map<String, Long> checksums() throws IOException {
    Map<String, Long> checksums = new TreeMap<>();
    try (Stream<Path> all = Files.walk(classes)) {
      for (Path file : all.toList()) {
        String name = classes.relativize(file).toString();
        if (name.matches("[^$]*(Test|Properties)\\.class")) {
          CRC32 crc = new CRC32();
          crc.update(Files.readAllBytes(file));
          checksums.put(
              name.replace(".class", "").replace(File.separatorChar, '.'), crc.getValue());
        }
      }
    }
    return checksums;
  }

  /**
   * Describes the first test that fails with the mutant enabled, or returns an empty string if all
   * pass.
   */
  String findKillingTest(Mutant mutant, Path mutated, int number)
      throws IOException, InterruptedException {
    List<String> main =
        List.of(
            // Disable the optimizing JIT compiler (C2), because the child JVM exits too soon to
            // benefit from it.
            "-XX:TieredStopAtLevel=1",
            "-D" + MutantSwitch.PROPERTY + "=" + number,
            MutantUnitTestProcess.class.getName());
    try (ChildJvm child = start(mutated, main)) {
      for (MutantCoverageCache.Test test : selectTests(mutant)) {
        child.send((START_MILLIS + TIMEOUT_FACTOR * test.millis()) + " " + test.id());
        List<String> fields = child.receive();
        String verdict =
            fields == null || fields.isEmpty() ? MutantUnitTestProcess.HANGS : fields.get(0);
        if (!verdict.equals(MutantUnitTestProcess.PASSES)) {
          return test.name() + " " + verdict;
        }
      }
    }
    return "";
  }

  /**
   * Selects tests that reach the mutant, up to the time budget: first the tests of the mutated
   * class, then the fastest.
   */
  private List<MutantCoverageCache.Test> selectTests(Mutant mutant) {
    List<MutantCoverageCache.Test> reaching = new ArrayList<>(coverage.reaching(mutant));
    reaching.sort(
        Comparator.comparing(
                (MutantCoverageCache.Test test) -> !test.testClass().startsWith(mutant.className()))
            .thenComparingLong(MutantCoverageCache.Test::millis));
    int count = 0;
    for (long millis = 0; count < reaching.size() && millis < limitMillis; count++) {
      millis += reaching.get(count).millis();
    }
    return reaching.subList(0, count);
  }

  private ChildJvm start(Path mutated, List<String> main) throws IOException {
    return ChildJvm.start(List.of(mutated, classes), module, ProcessBuilder.Redirect.DISCARD, main);
  }
}
