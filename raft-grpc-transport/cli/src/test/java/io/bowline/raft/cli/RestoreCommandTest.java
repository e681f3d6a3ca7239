package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RestoreCommandTest {
  @Test
  void jsonFlagAppliesToRefusals(@TempDir Path root) throws IOException {
    Path backup = Files.writeString(root.resolve("backup"), "not a backup".repeat(20));

    CommandOutput output =
        CommandOutput.of(
            "restore",
            "--json",
            "--cluster=c",
            "--group=g",
            "--node=n1",
            "--address=127.0.0.1:7101",
            backup.toString(),
            root.resolve("data").toString());

    assertThat(output.exit()).as(output.err()).isEqualTo(1);
    assertThat(output.out()).startsWith("{").contains("\"NOT_RESTORED\"");
  }
}
