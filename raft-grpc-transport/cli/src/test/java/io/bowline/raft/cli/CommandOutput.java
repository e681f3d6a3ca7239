package io.bowline.raft.cli;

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

/** The exit code and captured output of a command. */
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

  /** Runs a command in a process that obeys file permissions. Both streams are in {@code out}. */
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

  /** Runs a command whose last argument is a directory, in which it may write no file. */
  static CommandOutput ofReadOnly(String... args) throws IOException, InterruptedException {
    try (Stream<Path> files = Files.walk(Path.of(args[args.length - 1]))) {
      files.filter(Files::isRegularFile).forEach(file -> file.toFile().setReadOnly());
    }
    return ofUnprivileged(args);
  }
}
