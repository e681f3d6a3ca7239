package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.systemtests.BowlineCli.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// An operator's shell on one host of a [ShopCluster], with the variables of one group.
final class RunbookShell {
  /// Defines the pages' programs. The test's class path replaces that of the service.
  private static final String PROLOGUE =
      """
      jvm() { "$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC --enable-native-access=ALL-UNNAMED "$@"; }
      bowline() { jvm io.bowline.raft.cli.BowlineMain "$@"; }
      systemctl() { echo "$*"; }
      """;

  private static final Pattern BLOCK = Pattern.compile("(?s)```sh\n(.*?)```");

  final String node;
  private final ShopCluster cluster;
  private final Path directory;
  private final Map<String, String> variables = new HashMap<>();

  RunbookShell(ShopCluster cluster, Path directory, String node, String group) {
    this.cluster = cluster;
    this.directory = directory;
    this.node = node;
    set("JAVA_HOME", System.getProperty("java.home"));
    set("CLASSPATH", System.getProperty("java.class.path"));
    set("BOWLINE_NODES", String.join(",", cluster.addresses())).set("BOWLINE_PLAINTEXT", "true");
    set("GROUP", group).set("NODE", node).set("ADDRESS", cluster.address(node));
  }

  static String section(String page, String heading) throws IOException {
    String text = Files.readString(Path.of("../../docs/operations", page));
    assertThat(text).contains("# " + heading + "\n");
    return text.substring(text.indexOf("# " + heading + "\n")).split("\n#", 2)[0];
  }

  /// Returns a section's blocks. The count fails a walk that has not kept up with its page.
  static List<String> blocks(String page, String heading, int count) throws IOException {
    List<String> blocks =
        BLOCK.matcher(section(page, heading)).results().map(one -> one.group(1).strip()).toList();
    assertThat(blocks).as(heading).hasSize(count);
    return blocks;
  }

  RunbookShell set(String variable, String value) {
    variables.put(variable, value);
    return this;
  }

  /// Runs commands that must succeed, and returns their output.
  String run(String commands) throws Exception {
    Result result = attempt(commands);
    assertThat(result.exitCode()).as("%s$ %s%n%s", node, commands, result.output()).isZero();
    if (result.output().equals("start shop\n")) {
      cluster.start(node);
    } else if (result.output().equals("stop shop\n")) {
      cluster.stop(node);
    }
    return result.output();
  }

  /// Runs commands until one fails.
  Result attempt(String commands) throws Exception {
    String paths =
        "DATA=data/$NODE "
            + (cluster.hasHostDirectories
                ? "LOG=log DB=db/$GROUP/database"
                : "LOG=raft DB=database");
    Path output = directory.resolve("output.log");
    ProcessBuilder builder = new ProcessBuilder("bash", "-euc", PROLOGUE + paths + "\n" + commands);
    builder.environment().keySet().removeIf(name -> name.startsWith("BOWLINE_"));
    builder.environment().putAll(variables);
    builder.directory(directory.toFile()).redirectErrorStream(true).redirectOutput(output.toFile());
    Process shell = builder.start();
    try {
      assertThat(shell.waitFor(ShopCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .as(commands)
          .isTrue();
    } finally {
      shell.descendants().forEach(ProcessHandle::destroyForcibly);
      shell.destroyForcibly();
    }
    Result result = new Result(shell.exitValue(), Files.readString(output));
    System.out.printf("%s$ %s%n%s", node, commands, result.output());
    return result;
  }
}
