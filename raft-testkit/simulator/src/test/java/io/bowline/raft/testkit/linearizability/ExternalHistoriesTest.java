package io.bowline.raft.testkit.linearizability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Checks histories from other projects against their known verdicts. Reads
/// `-Dbowline.testdata=DIR`, and is skipped if that property is not set. A relative path starts at
/// the project's root.
class ExternalHistoriesTest {
  private final Map<String, Boolean> expectedVerdicts = new TreeMap<>();
  private int checkedCount;
  private int violationCount;
  private String longest = "";
  private Duration longestTime = Duration.ZERO;

  @Test
  void externalHistoriesGetExpectedVerdicts() throws IOException {
    String given = System.getProperty("bowline.testdata");
    assumeTrue(given != null, "-Dbowline.testdata=DIR is not set");
    Path folder = Path.of("../..").resolve(given).resolve("linearizability");

    for (String line : Files.readAllLines(folder.resolve("VERDICTS"))) {
      String[] words = line.trim().split("\\s+", 2);
      if (words.length == 2) {
        expectedVerdicts.put(words[0], words[1].equals("linearizable"));
      }
    }
    List<Path> files;
    try (Stream<Path> all = Files.list(folder)) {
      files = all.sorted().toList();
    }
    for (Path file : files) {
      run(file);
    }

    assertThat(checkedCount).as("histories in %s", folder).isPositive();
    assertThat(expectedVerdicts).as("histories with a verdict and no file").isEmpty();
    System.out.printf(
        "%d histories, %d not linearizable: all verdicts correct, %s took longest: " + "%d ms%n",
        checkedCount, violationCount, longest, longestTime.toMillis());
  }

  private void run(Path file) throws IOException {
    String name = file.getFileName().toString();
    if (name.endsWith(".log")) {
      Boolean expected = expectedVerdicts.remove(name);
      assertThat(expected).as("VERDICTS has no entry for %s", name).isNotNull();
      check(name, Models.compareAndSet("nil"), JepsenHistoryParser.readRegisterLog(file), expected);
    } else if (name.endsWith("-ok.txt") || name.endsWith("-bad.txt")) {
      boolean expected = expectedVerdicts.getOrDefault(name, name.endsWith("-ok.txt"));
      expectedVerdicts.remove(name);
      check(name, Models.map(), JepsenHistoryParser.readMap(file), expected);
    }
  }

  private void check(
      String name,
      Model<String, Call, String> model,
      List<Operation<Call, String>> history,
      boolean expected) {
    assertThat(history).as(name).isNotEmpty();
    long begin = System.nanoTime();
    Verdict<Call, String> verdict = new LinearizabilityChecker<>(model).check(history);
    Duration took = Duration.ofNanos(System.nanoTime() - begin);
    if (took.compareTo(longestTime) > 0) {
      longest = name;
      longestTime = took;
    }

    if (expected) {
      assertThat(verdict).as(name).isInstanceOf(Verdict.Linearizable.class);
    } else {
      assertThat(verdict).as(name).isInstanceOf(Verdict.Violated.class);
      CounterexampleAssertions.assertMinimal(
          model, history, (Verdict.Violated<Call, String>) verdict);
      violationCount++;
    }
    checkedCount++;
  }
}
