package io.bowline.raft.testkit.cli;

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

/**
 * Another process of this program that has some changed classes in front of its class path. It
 * tells what it finds by lines that begin with a {@link #MARK}, and ends with its parent.
 */
final class ChildJvm implements AutoCloseable {
  /** Begins each line that is meant for the parent: tests and libraries print what they like. */
  static final String MARK = "@@";

  /** Nothing that this program asks for works so long without a word, unless it never ends. */
  private static final Duration SILENT_WORK = Duration.ofSeconds(40);

  /** A busy machine may leave a process without a turn, but not for so long. */
  private static final Duration SILENCE = Duration.ofMinutes(10);

  private final Process process;
  private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();

  private ChildJvm(Process process) {
    this.process = process;
    Thread reader = new Thread(this::read, "child-reader");
    reader.setDaemon(true);
    reader.start();
  }

  /** Starts {@code main}, with stderr of its own going where it is told. */
  static ChildJvm start(
      List<Path> classes, Path directory, ProcessBuilder.Redirect errors, List<String> main)
      throws IOException {
    List<String> command = new ArrayList<>(java(classes));
    command.addAll(main);
    ProcessBuilder builder = new ProcessBuilder(command).redirectError(errors);
    return new ChildJvm(builder.directory(directory.toFile()).start());
  }

  /** How a process begins that has these classes in front of those of this one. */
  static List<String> java(List<Path> classes) {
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

  /** The next words that it says; none when it has ended, null when it hangs. */
  @Nullable List<String> words() throws InterruptedException {
    long since = System.nanoTime();
    Duration before = worked();
    while (true) {
      String line = lines.poll(1, TimeUnit.SECONDS);
      if (line != null) {
        return line.isEmpty() ? List.of() : List.of(line.split("\t", -1));
      }
      if (worked().minus(before).compareTo(SILENT_WORK) > 0
          || System.nanoTime() - since > SILENCE.toNanos()) {
        return null;
      }
    }
  }

  private Duration worked() {
    return process.info().totalCpuDuration().orElse(Duration.ZERO);
  }

  /** Hands on each line that is meant for us, and an empty one at the end. */
  private void read() {
    try (BufferedReader in = process.inputReader(StandardCharsets.UTF_8)) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        if (line.startsWith(MARK)) {
          lines.add(line.substring(MARK.length()));
        }
      }
    } catch (IOException e) {
      // the process was ended: so is the reading of what it says
    }
    lines.add("");
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }

  /** Called in the child: says something to the parent. */
  static void say(String... words) {
    System.out.println(MARK + String.join("\t", words));
    System.out.flush();
  }

  /** Says a line to the child. */
  void tell(String line) throws IOException {
    Writer out = process.outputWriter(StandardCharsets.UTF_8);
    out.write(line + "\n");
    out.flush();
  }

  /**
   * Called in the child: gives what its parent says, line by line. The process ends with its
   * parent, for nobody would hear it any more.
   */
  static BlockingQueue<String> listen() {
    BlockingQueue<String> heard = new LinkedBlockingQueue<>();
    Thread watch = new Thread(() -> listen(heard), "parent-watch");
    watch.setDaemon(true);
    watch.start();
    return heard;
  }

  private static void listen(BlockingQueue<String> heard) {
    InputStreamReader parent = new InputStreamReader(System.in, StandardCharsets.UTF_8);
    try (BufferedReader in = new BufferedReader(parent)) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        heard.add(line);
      }
    } catch (IOException e) {
      // the same as its end
    }
    Runtime.getRuntime().halt(1);
  }
}
