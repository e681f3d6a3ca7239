package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;

/// The exit code and captured output of a command.
record CommandOutput(int exit, String out, String err) {
  static CommandOutput of(String... args) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    StringWriter err = new StringWriter();
    PrintStream before = System.out;
    CommandLine tools = BowlineMain.commandLine().setErr(new PrintWriter(err, true));
    System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
    try {
      int exit = tools.execute(args);
      return new CommandOutput(exit, out.toString(StandardCharsets.UTF_8), err.toString());
    } finally {
      System.setOut(before);
    }
  }

  /// Runs a command in a process that obeys file permissions. Both streams are in `out`.
  static CommandOutput ofUnprivileged(String... args) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    if (System.getProperty("user.name").equals("root")) {
      command.addAll(List.of("setpriv", "--bounding-set=-dac_override"));
    }
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
    command.add(BowlineMain.class.getName());
    command.addAll(List.of(args));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new CommandOutput(process.waitFor(), out, "");
  }

  /// Runs a command whose last argument is a directory, in which it may write no file.
  static CommandOutput ofReadOnly(String... args) throws IOException, InterruptedException {
    try (Stream<Path> files = Files.walk(Path.of(args[args.length - 1]))) {
      files.filter(Files::isRegularFile).forEach(file -> file.toFile().setReadOnly());
    }
    return ofUnprivileged(args);
  }

  /// Runs the three steps of `disaster` for a directory of n1 whose state is in memory, and returns
  /// the output of the plan. The report and the plan are written into `files`.
  static CommandOutput ofDisaster(Path directory, Path files, String planOptions)
      throws IOException {
    Path report =
        Files.writeString(
            files.resolve("report"),
            of("disaster", "report", directory.toString(), "--database=none").out());
    String file = files.resolve("plan").toString();
    List<String> command =
        new ArrayList<>(List.of("disaster", "plan", report.toString(), "--write", file));
    Stream.of(planOptions.split(" ")).filter(word -> !word.isEmpty()).forEach(command::add);
    CommandOutput plan = of(command.toArray(String[]::new));
    if (plan.exit() == 0) {
      CommandOutput applied = of("disaster", "apply", file, "--node=n1");
      assertThat(applied.exit()).as(applied.err()).isZero();
    }
    return plan;
  }
}
