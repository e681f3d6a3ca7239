package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that an independent Maven project passes dependency convergence, compiles and passes its
/// tests against the installed artifacts.
@Tag("long")
class ConsumerProjectTest {
  private static final Path ROOT = Path.of("..", "..").toAbsolutePath().normalize();

  @TempDir Path work;

  private String run(String... command) throws IOException, InterruptedException {
    Path printed = work.resolve("printed");
    int code =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(printed.toFile())
            .start()
            .waitFor();
    String text = Files.readString(printed);
    assertThat(code).as(text).isZero();
    return text;
  }

  /// Builds in a clone of the repository, because the Maven build that runs this test is still
  /// using the original's files.
  @Test
  void buildsWithDefaultOldestAndNewestDependencies() throws Exception {
    Path clone = work.resolve("clone");
    run("git", "clone", "-q", ROOT.toString(), clone.toString());

    assertThat(
            run(clone.resolve("raft-testkit/compatibility-tests/consumer/versions.sh").toString()))
        .contains("green   own", "green   oldest", "green   newest");
  }
}
