package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Locates test cases from other Raft projects in `-Dbowline.testdata=DIR`. A relative path starts
/// at the project's root. The tests are skipped if the property is not set.
final class ExternalTestCases {
  private ExternalTestCases() {}

  /// Returns the files of one category, sorted by name.
  static List<Path> files(String kind) throws IOException {
    String given = System.getProperty("bowline.testdata");
    assumeTrue(given != null, "-Dbowline.testdata=DIR is not set");
    Path folder = Path.of("..", "..").resolve(given).resolve(kind);
    try (Stream<Path> all = Files.list(folder)) {
      List<Path> files = all.filter(file -> file.toString().endsWith(".txt")).sorted().toList();
      assertThat(files).as("cases in " + folder).isNotEmpty();
      return files;
    }
  }
}
