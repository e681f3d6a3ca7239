package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how {@code disaster} treats the files and options that operators give it. */
class DisasterCommandTest {
  private static final Path REPORT =
      Path.of("../../raft-core/src/test/resources/golden/disaster-report-1.txt");

  @TempDir Path temp;

  /** Windows PowerShell redirects to UTF-16 with a byte order mark. */
  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "UTF-16BE", "UTF-8"})
  void reportWithAByteOrderMarkGivesTheSamePlan(String charset) throws IOException {
    Path saved = temp.resolve("n1.report");
    Files.writeString(saved, "\uFEFF" + Files.readString(REPORT), Charset.forName(charset));

    assertThat(CommandOutput.of("disaster", "plan", saved.toString()).out())
        .contains("n1 at ")
        .isEqualTo(CommandOutput.of("disaster", "plan", REPORT.toString()).out());
  }

  @Test
  @Tag("slow")
  void classPathThatLacksAClassIsAnsweredWithHowToExtractAJar() throws IOException {
    Files.writeString(Files.createDirectory(temp.resolve("database")).resolve("CURRENT"), "");

    CommandOutput output = report("--classpath", "service.jar", "--database-main", "shop.Tool");

    assertThat(output.exit()).isEqualTo(2);
    assertThat(output.err()).contains("shop.Tool", "-Djarmode=tools");
  }

  private CommandOutput report(String... options) throws IOException {
    String log = Files.createDirectory(temp.resolve("raft")).toString();
    String names = "--cluster shop --group orders --node n1 --address host1:7000";
    return CommandOutput.of(
        Stream.of(new String[] {"disaster", "report", log}, names.split(" "), options)
            .flatMap(Stream::of)
            .toArray(String[]::new));
  }
}
