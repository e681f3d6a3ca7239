package io.bowline.raft.examples.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Runs the store and its clients as processes on loopback, and kills them all when closed.
final class Programs implements AutoCloseable {
  /// The exit code of a program, and everything that it printed.
  record Result(int exitCode, String output) {}

  /// The store uses six ports from here on, and another server may use the next two.
  final int firstPort = findFreePorts(8);

  private final Path directory;
  private final List<Process> started = new ArrayList<>();

  Programs(Path directory) {
    this.directory = directory;
  }

  /// Finds a program in the directory that a property names, or on the PATH, or skips the test.
  static String find(String name, String property) {
    String path = System.getProperty(property, System.getenv("PATH"));
    Optional<Path> program =
        Stream.of(path.split(File.pathSeparator))
            .map(entry -> Path.of(entry, name))
            .filter(Files::isExecutable)
            .findFirst();
    assumeTrue(program.isPresent(), "needs " + name + " on the PATH, or in -D" + property + "=DIR");
    return program.orElseThrow().toString();
  }

  String endpoint(int node) {
    return "127.0.0.1:" + (firstPort + node - 1);
  }

  Path data() {
    return directory.resolve("data");
  }

  /// Starts the given node, or all three in one process if none is given.
  Process startStore(String... node) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(
        List.of("-Djava.io.tmpdir=" + directory, "-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(EtcdMain.class.getName(), data().toString(), "" + firstPort));
    command.addAll(List.of(node));
    return start("store" + String.join("", node), command);
  }

  /// Starts a real etcd with one member, and returns its address.
  String startEtcd() throws IOException {
    String clients = "http://" + endpoint(7);
    String peers = "http://" + endpoint(8);
    start(
        "etcd",
        List.of(
            find("etcd", "bowline.etcd"),
            "--data-dir=" + directory.resolve("etcd"),
            "--listen-client-urls=" + clients,
            "--advertise-client-urls=" + clients,
            "--listen-peer-urls=" + peers,
            "--initial-advertise-peer-urls=" + peers,
            "--initial-cluster=default=" + peers));
    return endpoint(7);
  }

  /// Starts a program, whose output is appended to the log of that name.
  Process start(String log, List<String> command) throws IOException {
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.redirectOutput(
        ProcessBuilder.Redirect.appendTo(directory.resolve(log + ".log").toFile()));
    // The user's settings must not direct a client to a proxy or to a real cluster.
    builder
        .environment()
        .keySet()
        .removeIf(name -> name.toUpperCase(Locale.ROOT).matches(".*_PROXY|ETCD.*|KUBE.*"));
    builder.environment().put("HOME", directory.toString());
    Process process = builder.start();
    started.add(process);
    return process;
  }

  String log(String name) throws IOException {
    return Files.readString(directory.resolve(name + ".log"));
  }

  Result run(List<String> command, String input) throws IOException, InterruptedException {
    String log = "run" + started.size();
    Process process = start(log, command);
    try (var in = process.outputWriter()) {
      in.write(input);
    }
    assertThat(process.waitFor(2, TimeUnit.MINUTES)).as("%s ends", command).isTrue();
    return new Result(process.exitValue(), log(log));
  }

  static void kill(Process process) {
    process.destroyForcibly().onExit().join();
  }

  @Override
  public void close() {
    started.forEach(Programs::kill);
  }

  /// Stays below the ephemeral ports, so that no connection takes the port of a killed node.
  private static int findFreePorts(int count) {
    int first = ThreadLocalRandom.current().nextInt(20_000, 30_000);
    for (int port = first; port < first + count; port++) {
      try {
        new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
      } catch (IOException _) {
        // The port is taken.
        assertThat(port).as("finds free ports").isLessThan(32_000);
        first = port + 1;
      }
    }
    return first;
  }
}
