package io.bowline.raft.examples.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;

/// A [CounterNode] in a child JVM, which exits when its parent does. Not thread-safe.
///
/// @param log the file that receives the node's log
record NodeProcess(String id, String address, Process process, Path log) {
  /// Starts a node. `start` is the last argument of [CounterNode].
  static NodeProcess start(String id, String address, Path root, String start) throws IOException {
    Path log = root.resolve(id + ".log");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dbowline.log=INFO",
                // A killed JVM leaves behind the native library that the driver unpacked.
                "-Dorg.sqlite.tmpdir=" + root,
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                CounterNode.class.getName(),
                id,
                address,
                root.resolve(id).toString(),
                start)
            .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    return new NodeProcess(id, address, process, log);
  }

  /// Sends a command, and waits for its answer.
  String ask(String command) throws IOException {
    String answer;
    try {
      Writer input = process.outputWriter(UTF_8);
      input.write(command + "\n");
      input.flush();
      answer = process.inputReader(UTF_8).readLine();
    } catch (IOException e) {
      throw new IOException(id + " has exited: see " + log, e);
    }
    if (answer == null) {
      throw new IOException(id + " has exited: see " + log);
    }
    return answer;
  }

  /// Kills the process without a shutdown, and waits until it is gone.
  void kill() {
    process.destroyForcibly().onExit().join();
  }
}
