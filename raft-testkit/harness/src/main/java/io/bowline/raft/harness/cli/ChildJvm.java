package io.bowline.raft.harness.cli;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A child JVM with modified classes at the front of its class path. It reports results in lines
/// that start with [#MESSAGE_PREFIX], and exits when its parent does.
final class ChildJvm implements AutoCloseable {
  /// Distinguishes messages for the parent from the output of tests and libraries.
  static final String MESSAGE_PREFIX = "@@";

  /// CPU time without a message after which the child counts as hung.
  static final Duration CPU_TIMEOUT = Duration.ofSeconds(40);

  /// Wall-clock time without a message after which the child counts as hung. It is long to tolerate
  /// a busy machine.
  private static final Duration WALL_TIMEOUT = Duration.ofMinutes(10);

  private final Process process;
  private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();

  private ChildJvm(Process process) {
    this.process = process;
    Thread.ofPlatform().daemon().name("child-reader").start(this::read);
  }

  /// Starts `main` and redirects its standard error to `errors`.
  static ChildJvm start(
      List<Path> classes, Path directory, ProcessBuilder.Redirect errors, List<String> main)
      throws IOException {
    List<String> command = new ArrayList<>(javaCommand(classes));
    command.addAll(main);
    ProcessBuilder builder = new ProcessBuilder(command).redirectError(errors);
    return new ChildJvm(builder.directory(directory.toFile()).start());
  }

  /// Returns the start of a `java` command line whose class path is `classes` followed by this
  /// JVM's class path.
  static List<String> javaCommand(List<Path> classes) {
    StringBuilder path = new StringBuilder();
    for (Path folder : classes) {
      path.append(folder.toAbsolutePath()).append(File.pathSeparator);
    }
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-Xmx512m",
        "-XX:+UseSerialGC",
        "-cp",
        path + absoluteClassPath());
  }

  private static String absoluteClassPath() {
    List<String> entries = new ArrayList<>();
    for (String entry : classPath().split(File.pathSeparator, -1)) {
      entries.add(Path.of(entry).toAbsolutePath().toString());
    }
    return String.join(File.pathSeparator, entries);
  }

  static String classPath() {
    return System.getProperty("java.class.path");
  }

  /// Waits for the child's next message and returns its fields. Returns an empty list if the child
  /// exited, or null if it hangs.
  @Nullable List<String> receive() throws InterruptedException {
    long since = System.nanoTime();
    Duration before = cpuTime();
    while (true) {
      String line = lines.poll(1, TimeUnit.SECONDS);
      if (line != null) {
        return line.isEmpty() ? List.of() : List.of(line.split("\t", -1));
      }
      if (cpuTime().minus(before).compareTo(CPU_TIMEOUT) > 0
          || System.nanoTime() - since > WALL_TIMEOUT.toNanos()) {
        return null;
      }
    }
  }

  private Duration cpuTime() {
    return process.info().totalCpuDuration().orElse(Duration.ZERO);
  }

  /// Queues the child's messages, followed by an empty line at the end of the stream.
  private void read() {
    try (BufferedReader in = process.inputReader(StandardCharsets.UTF_8)) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        if (line.startsWith(MESSAGE_PREFIX)) {
          lines.add(line.substring(MESSAGE_PREFIX.length()));
        }
      }
    } catch (IOException _) {
      // The child was killed. Treat this as the end of the stream.
    }
    lines.add("");
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }

  /// Sends a message to the parent. Called in the child.
  static void sendToParent(String... fields) {
    System.out.println(MESSAGE_PREFIX + String.join("\t", fields));
    System.out.flush();
  }

  /// Sends a line to the child.
  void send(String line) throws IOException {
    Writer out = process.outputWriter(StandardCharsets.UTF_8);
    out.write(line + "\n");
    out.flush();
  }

  /// Returns a queue of the parent's lines, and halts this JVM when the parent exits. Called in the
  /// child.
  static BlockingQueue<String> listenToParent() {
    BlockingQueue<String> received = new LinkedBlockingQueue<>();
    Thread.ofPlatform().daemon().name("parent-watch").start(() -> listenToParent(received));
    return received;
  }

  private static void listenToParent(BlockingQueue<String> received) {
    InputStreamReader parent = new InputStreamReader(System.in, StandardCharsets.UTF_8);
    try (BufferedReader in = new BufferedReader(parent)) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        received.add(line);
      }
    } catch (IOException _) {
      // Treat a read error as the parent's exit.
    }
    Runtime.getRuntime().halt(1);
  }
}
