package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/// Runs every [Scenario] file. `-Dscenarios=rewrite` updates the files with the actual effects.
class ScenarioTest {
  static final Path FOLDER =
      Path.of(System.getProperty("basedir", ""), "src/test/resources/scenarios");

  static List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(FOLDER)) {
      return files.filter(f -> f.toString().endsWith(".scenario")).sorted().toList();
    }
  }

  @TestFactory
  Stream<DynamicTest> scenariosProduceExpectedEffects() throws IOException {
    return files().stream()
        .map(file -> DynamicTest.dynamicTest(file.getFileName().toString(), () -> run(file)));
  }

  private static void run(Path file) throws IOException {
    Scenario scenario = new Scenario(Files.readAllLines(file));
    scenario.run();
    if ("rewrite".equals(System.getProperty("scenarios"))) {
      Files.write(file, scenario.rewritten());
    } else {
      assertThat(scenario.differences()).as(file.toString()).isEmpty();
    }
  }
}
