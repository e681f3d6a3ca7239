package io.bowline.raft.testkit.cli;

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
 * The unit tests of a module, run against mutants. They are run once without any edit, which tells
 * how long each takes, which mutants it reaches, and whether it fails here anyway: then it says
 * nothing.
 */
final class UnitTests {
  /** A test hangs when it takes so many times its own time, and the time of a cold start. */
  private static final int SLOWER_AT_MOST = 10;

  private static final long START_MILLIS = 40_000;

  private final Path module;
  private final Path classes;
  private final KnownTests known;
  private final long limitMillis;

  /**
   * Tests.
   *
   * @param module the folder in which they run
   * @param classes where they are compiled to
   * @param limitSeconds for the tests of one mutant, by their times without any edit
   */
  UnitTests(Path module, Path classes, KnownTests known, long limitSeconds) {
    this.module = module;
    this.classes = classes;
    this.known = known;
    this.limitMillis = TimeUnit.SECONDS.toMillis(limitSeconds);
  }

  /** What is in the way of running any; null if nothing is. */
  static @Nullable String problem(Path classes) {
    try {
      Class.forName("org.junit.platform.launcher.Launcher");
    } catch (ClassNotFoundException e) {
      return "the class path has no JUnit: add -Dexec.classpathScope=test, or use --tests=none";
    }
    return Files.isDirectory(classes)
        ? null
        : "--tests=" + classes + ": there is no such folder; compile the tests, or use none";
  }

  /** The work of measuring the classes that are not known yet, in at most so many parts. */
  List<Callable<Void>> surveys(SleepingMutants asleep, int parts) throws IOException {
    Map<String, Long> checksums = checksums();
    List<String> unknown = known.unknownOf(checksums);
    List<Callable<Void>> surveys = new ArrayList<>();
    for (int part = 0; part < Math.min(parts, unknown.size()); part++) {
      Map<String, Long> some = new TreeMap<>();
      for (int i = part; i < unknown.size(); i += parts) {
        some.put(unknown.get(i), checksums.get(unknown.get(i)));
      }
      surveys.add(
          () -> {
            survey(asleep, some);
            return null;
          });
    }
    return surveys;
  }

  private void survey(SleepingMutants asleep, Map<String, Long> checksums)
      throws IOException, InterruptedException {
    List<String> main = new ArrayList<>(List.of(TestSurvey.class.getName()));
    main.addAll(checksums.keySet());
    try (ChildJvm child = start(asleep.classes(), main)) {
      for (Map.Entry<String, Long> one : checksums.entrySet()) {
        known.add(one.getKey(), one.getValue(), testsOf(one.getKey(), child, asleep));
      }
    }
  }

  private static List<KnownTests.Test> testsOf(String name, ChildJvm child, SleepingMutants asleep)
      throws InterruptedException {
    List<KnownTests.Test> tests = new ArrayList<>();
    while (true) {
      List<String> words = child.words();
      if (words == null || words.isEmpty()) {
        throw new IllegalStateException(name + " does not come to its end without any mutant");
      }
      if (words.size() == 1) {
        return tests;
      }
      long millis = Long.parseLong(words.get(2));
      tests.add(new KnownTests.Test(name, words.get(1), millis, asleep.keys(words.get(3))));
    }
  }

  /** Of each test class, by its name. */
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

  /** The first test that fails with these classes, where that number is awake; empty if none. */
  String killer(Mutant mutant, Path mutated, int number) throws IOException, InterruptedException {
    List<String> main =
        List.of(
            "-XX:TieredStopAtLevel=1", // it lives too short for the better compiler to pay
            "-D" + MutantSwitch.PROPERTY + "=" + number,
            TestProbe.class.getName());
    try (ChildJvm child = start(mutated, main)) {
      for (KnownTests.Test test : chosen(mutant)) {
        child.tell((START_MILLIS + SLOWER_AT_MOST * test.millis()) + " " + test.id());
        List<String> words = child.words();
        String verdict = words == null || words.isEmpty() ? TestProbe.HANGS : words.get(0);
        if (!verdict.equals(TestProbe.HOLDS)) {
          return test.name() + " " + verdict;
        }
      }
    }
    return "";
  }

  /**
   * Of those that reach it the tests of its own class first, then the quickest, up to the limit.
   */
  private List<KnownTests.Test> chosen(Mutant mutant) {
    List<KnownTests.Test> reaching = new ArrayList<>(known.reaching(mutant));
    reaching.sort(
        Comparator.comparing(
                (KnownTests.Test test) -> !test.testClass().startsWith(mutant.className()))
            .thenComparingLong(KnownTests.Test::millis));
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
