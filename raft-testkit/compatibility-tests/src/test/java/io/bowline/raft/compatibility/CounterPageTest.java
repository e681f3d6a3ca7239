package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Runs the commands in the counter's README, with this build's classes in place of Maven's jars.
@Tag("slow")
class CounterPageTest {
  /// Defines `java -jar`. Without `exec`, a node's process ID would be a shell's.
  private static final String PROLOGUE =
      """
      export TMPDIR=$PWD
      trap 'echo "failed: $BASH_COMMAND"' ERR
      java() {
        local main=io.bowline.raft.examples.counter.CounterMain
        case "$2 $3" in
          */raft-examples-counter-*-all.jar" serve") exec "$JAVA" $JVM_OPTIONS $main "${@:3}" ;;
          */raft-examples-counter-*-all.jar*) "$JAVA" $JVM_OPTIONS $main "${@:3}" ;;
          */bowline-cli-*-all.jar*) bowline "${@:3}" ;;
          *) return 1 ;;
        esac
      }
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void commandsPrintTheirCountsAcrossAFailoverAndAReplacement() throws Exception {
    TutorialPage page = TutorialPage.read("raft-examples/counter/README.md").withFreePorts();
    String commands = String.join("", page.blocks("sh")).replaceAll("(?m)^mvn .*\n", "");
    List<String> counts =
        Pattern.compile("# (\\d+ apples)")
            .matcher(commands)
            .results()
            .map(m -> m.group(1))
            .toList();

    List<String> output =
        TutorialPage.run(PROLOGUE + commands, System.getProperty("java.class.path"), directory);

    assertThat(output)
        .as("logs are in %s", directory)
        .noneMatch(line -> line.startsWith("failed: "))
        .filteredOn(line -> line.matches("\\d+ apples"))
        .isNotEmpty()
        .isEqualTo(counts);
  }
}
