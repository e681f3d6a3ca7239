package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests how `disaster` treats the files and options that operators give it.
class DisasterCommandTest {
  private static final Path REPORT =
      Path.of("../../raft-core/tools/src/test/resources/golden/disaster-report-1.txt");

  @TempDir Path temp;

  @Test
  void reportWithAByteOrderMarkGivesTheSamePlan() throws IOException {
    Path saved = Files.writeString(temp.resolve("n1.report"), "\uFEFF" + Files.readString(REPORT));

    assertThat(CommandOutput.of("disaster", "plan", saved.toString()).out())
        .contains("n1 at ")
        .isEqualTo(CommandOutput.of("disaster", "plan", REPORT.toString()).out());
  }

  /// Windows PowerShell redirects to UTF-16.
  @Test
  void reportInUtf16IsRefusedWithTheFileAndTheEncodingToUse() throws IOException {
    Path saved = temp.resolve("n1.report");
    Files.writeString(saved, Files.readString(REPORT), StandardCharsets.UTF_16);

    CommandOutput output = CommandOutput.of("disaster", "plan", saved.toString());

    assertThat(output.exit()).isEqualTo(1);
    assertThat(output.err()).contains("n1.report", "UTF-8");
  }

  @Test
  @Tag("slow")
  void classPathThatLacksAClassIsAnsweredWithHowToExtractAJar() throws IOException {
    Files.writeString(Files.createDirectory(temp.resolve("database")).resolve("CURRENT"), "");

    CommandOutput output = report("--classpath", "service.jar", "--database-main", "shop.Tool");

    assertThat(output.exit()).isEqualTo(2);
    assertThat(output.err()).contains("shop.Tool", "-Djarmode=tools");
  }

  @Test
  @Tag("slow")
  void childStartsWithTheJvmOptionsOfTheEnvironmentButWithoutItsAgents() throws Exception {
    Files.writeString(Files.createDirectory(temp.resolve("database")).resolve("CURRENT"), "");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.add(BowlineMain.class.getName());
    command.addAll(List.of(arguments("--classpath", "a.jar", "--database-main", "shop.Tool")));
    ProcessBuilder cli = new ProcessBuilder(command).redirectErrorStream(true);
    String options = "-XX:+UseParallelGC -Xms64m -Xmx64m -Dshop.name='a -javaagent:b'";
    String agent = " '-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:0'";
    cli.environment().put("JAVA_TOOL_OPTIONS", options + agent);

    byte[] output = cli.start().getInputStream().readAllBytes();

    assertThat(output)
        .asString()
        .contains("ClassNotFoundException: shop.Tool")
        .containsOnlyOnce("Listening for transport");
    assertThat(new String(output, StandardCharsets.UTF_8).lines())
        .filteredOn(line -> line.contains(options))
        .hasSize(2);
  }

  @ParameterizedTest
  @CsvSource({"true, database-wal", "true, database.trace", "false, database.mv.db"})
  void fileThatMayBelongToTheDatabaseIsRefused(boolean isFile, String name) throws IOException {
    if (isFile) {
      Files.writeString(temp.resolve("database"), "rows");
    } else {
      Files.createDirectory(temp.resolve("database"));
    }
    Files.writeString(temp.resolve(name), "more rows");

    CommandOutput output = report();

    assertThat(output.exit()).isEqualTo(1);
    assertThat(output.err()).contains(name + " may belong to the database");
  }

  @Test
  void databaseThatCannotBeExaminedFailsTheReport() throws IOException {
    Files.createSymbolicLink(temp.resolve("database"), Path.of("database"));

    CommandOutput output = report("--database", "none");

    assertThat(output.exit()).isEqualTo(2);
    assertThat(output.err()).contains(temp.resolve("database").toString());
  }

  @Test
  void copyThatAnInterruptedReportHasLeftIsIgnored() throws IOException {
    Files.createDirectory(temp.resolve("database"));
    Files.createDirectories(temp.resolve("disaster+00000000/databases/+copy"));

    assertThat(report().exit()).isZero();
  }

  private CommandOutput report(String... options) throws IOException {
    return CommandOutput.of(arguments(options));
  }

  private String[] arguments(String... options) throws IOException {
    String log = Files.createDirectory(temp.resolve("raft")).toString();
    String names = "--cluster shop --group orders --node n1 --address host1:7000";
    return Stream.of(new String[] {"disaster", "report", log}, names.split(" "), options)
        .flatMap(Stream::of)
        .toArray(String[]::new);
  }
}
