package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks that the simulator tests which users copy keep the default length. A short run lies
/// within the simulator's calm period, and so passes without meeting a fault.
class SampleSimTestLengthTest {
  private static final Pattern ANNOTATION = Pattern.compile("(?m)^ *@SimTest\\([^)]*\\)");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "docs/getting-started.md",
        "docs/guide/plain-raft.md",
        "docs/guide/testing.md",
        "raft-testkit/compatibility-tests/consumer/src",
        "raft-examples/counter/src",
        "raft-examples/etcd/src",
        "raft-examples/recipes/src",
        "raft-testkit/compatibility-tests/src/test/java/com/example"
      })
  void sampleLimitsNeitherSecondsNorOperations(String path) throws IOException {
    assertThat(annotationsIn(ReleasedBuild.PROJECT_ROOT.resolve(path)))
        .isNotEmpty()
        .allSatisfy(annotation -> assertThat(annotation).doesNotContain("seconds", "operations"));
  }

  private static List<String> annotationsIn(Path root) throws IOException {
    StringBuilder text = new StringBuilder();
    try (var files = Files.walk(root)) {
      for (Path file : files.filter(any -> any.toString().matches(".*\\.(java|md)")).toList()) {
        text.append(Files.readString(file));
      }
    }
    return ANNOTATION.matcher(text).results().map(MatchResult::group).toList();
  }
}
