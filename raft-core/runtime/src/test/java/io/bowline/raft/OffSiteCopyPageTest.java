package io.bowline.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs the manual's scripts for an off-site copy, with shell functions in place of the tools.
@EnabledOnOs(OS.LINUX)
class OffSiteCopyPageTest {
  private static final Path PAGE = Path.of("../../docs/operations/archive.md");

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(ints = {0, 23})
  void scriptRemovesItsLinksAndKeepsTheExitCodeOfTheCopy(int exitCode) throws Exception {
    write("archive/main.1/backup", "intact");
    String script = blockWith("cp -al") + blockWith("--delete-after");

    String output =
        run(
            "rsync() { cat archive/outgoing/*/backup; return " + exitCode + "; }",
            script.replace(" /archive", " archive"),
            exitCode);

    assertThat(output).isEqualTo("intact");
    assertThat(directory.resolve("archive/outgoing")).doesNotExist();
  }

  @Test
  void checkReadsTheOffSiteBytesAndTheirAge() throws Exception {
    write("fetched/backup", "intact");
    write("vault/backup", "broken");
    // Like rsync and rclone for an equal size and date, cp -u skips a file that is not newer.
    Files.setLastModifiedTime(
        directory.resolve("vault/backup"),
        Files.getLastModifiedTime(directory.resolve("fetched/backup")));

    String output =
        run(
            "rsync() { cp -au vault/. fetched; }; bowline() { cat fetched/backup; echo \" $*\"; }",
            blockWith("verify fetched"),
            0);

    assertThat(output).startsWith("broken archive verify fetched --max-age");
  }

  private void write(String name, String content) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, content);
  }

  private static String blockWith(String text) throws IOException {
    return Pattern.compile("(?s)```\\w+\\n(.*?)```")
        .matcher(Files.readString(PAGE))
        .results()
        .map(match -> match.group(1))
        .filter(block -> block.contains(text))
        .findFirst()
        .orElseThrow();
  }

  private String run(String functions, String script, int exitCode) throws Exception {
    Process shell =
        new ProcessBuilder("bash", "-c", functions + "\n" + script)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
    assertThat(shell.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }
}
