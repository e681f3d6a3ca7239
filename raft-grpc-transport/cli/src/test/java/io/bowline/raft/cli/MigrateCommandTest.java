package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs `migrate` on data directories that a real cluster wrote in format version 1.
class MigrateCommandTest {
  private static final Path ARCHIVE =
      Path.of("../../raft-core/runtime/src/test/resources/golden/releases/0dfb439.zip");

  @TempDir Path root;

  @BeforeEach
  void extract() throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(ARCHIVE);
        Stream<Path> files = Files.walk(zip.getPath("/"))) {
      for (Path file : files.toList()) {
        Files.copy(file, root.resolve("old" + file));
      }
    }
  }

  @Test
  void migratingDirectoriesOfAMajorityProducesAValidDataDirectory() {
    CommandOutput output =
        CommandOutput.of("migrate", "--json", path("new"), path("old/n2-deposed"), path("old/n3"));

    assertThat(output.exit()).as(output.err()).isZero();
    assertThat(output.out()).contains("\"node\":\"n2\"", "n3\",\"index\":37");
    assertThat(CommandOutput.of("log", "verify", path("new")).exit()).isZero();
  }

  @Test
  void migratingOnlyAMinorityIsRefusedWithoutCreatingTheNewDirectory() {
    CommandOutput output = CommandOutput.of("migrate", path("new"), path("old/n1"));

    assertThat(output.exit()).isEqualTo(1);
    assertThat(output.err()).contains("not a majority");
    assertThat(root.resolve("new")).doesNotExist();
  }

  @Test
  void verifyingOldFormatLogSuggestsTheMigrateCommand() {
    CommandOutput output = CommandOutput.of("log", "verify", path("old/n1"));
    assertThat(output.out() + output.err()).contains("migrate NEW OLD...");
  }

  @Test
  void escapesControlCharactersInPaths() {
    CommandOutput output = CommandOutput.of("migrate", path("new"), path("missing\033[2J"));

    assertThat(output.err()).contains("[2J").doesNotContain("\033");
  }

  private String path(String name) {
    return root.resolve(name).toString();
  }
}
