package io.bowline.raft.examples.lab;

import com.google.common.io.RecursiveDeleteOption;
import com.google.common.io.MoreFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs nodes {@code n1} to {@code nN} as child processes on this machine. Methods identify a node
 * by its zero-based number. Data and logs are stored under one directory, which is kept after the
 * cluster closes.
 */
public final class LocalCluster implements AutoCloseable {
  /** Builds the command line that starts a node. */
  @FunctionalInterface
  public interface Launcher {
    /** Returns the command line for the node with this zero-based number. */
    List<String> command(LocalCluster cluster, int number);
  }

  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);
  private static final long POLL_NANOS = 5_000_000;

  private final Path directory;
  private final List<String> addresses;
  private final Launcher launcher;
  private final @Nullable NodeProcess[] processes;

  /** Creates a cluster on free loopback ports. Starts no node and keeps any existing data. */
  public LocalCluster(Path directory, int size, Launcher launcher) {
    this(directory, Ports.free(size).stream().map(port -> "127.0.0.1:" + port).toList(), launcher);
  }

  /** Creates a cluster with the given addresses. Starts no node and keeps any existing data. */
  public LocalCluster(Path directory, List<String> addresses, Launcher launcher) {
    this.directory = directory.toAbsolutePath();
    this.addresses = List.copyOf(addresses);
    this.launcher = launcher;
    this.processes = new @Nullable NodeProcess[addresses.size()];
  }

  /** Builds a command line that runs a main class with this JVM's executable and class path. */
  public static List<String> java(List<String> flags, String mainClass, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home", ""), "bin", "java").toString());
    command.addAll(flags);
    command.add("--enable-native-access=ALL-UNNAMED"); // avoids a Netty warning on JDK 24+
    command.add("-cp");
    command.add(System.getProperty("java.class.path", ""));
    command.add(mainClass);
    command.addAll(arguments);
    return command;
  }

  /** Deletes a directory recursively, if it exists. */
  public static void wipe(Path directory) throws IOException {
    if (Files.exists(directory)) {
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    }
  }

  /** Returns the number of nodes, including stopped ones. */
  public int size() {
    return processes.length;
  }

  /** Returns the node's ID: {@code n1} for number 0. */
  public String name(int number) {
    return "n" + (number + 1);
  }

  /** Returns the listen addresses, indexed by node number. */
  public List<String> addresses() {
    return addresses;
  }

  /** Returns the node's data directory. */
  public Path data(int number) {
    return directory.resolve(name(number));
  }

  /** Returns the file that collects the node's stderr across restarts. */
  public Path log(int number) {
    return directory.resolve(name(number) + ".log");
  }

  /** Starts every node, without waiting for it to be ready. */
  public void startAll() throws IOException {
    for (int number = 0; number < size(); number++) {
      start(number);
    }
  }

  /** Starts a node, which must not be running already. */
  public void start(int number) throws IOException {
    Files.createDirectories(directory);
    processes[number] = NodeProcess.start(launcher.command(this, number), log(number));
  }

  /** Whether this cluster has started that node before. */
  public boolean wasStarted(int number) {
    return processes[number] != null;
  }

  /** Returns the node's most recently started process. */
  public NodeProcess process(int number) {
    NodeProcess process = processes[number];
    if (process == null) {
      throw new IllegalStateException(name(number) + " was never started");
    }
    return process;
  }

  /** Kills all nodes in parallel with SIGKILL. */
  public void killAll() {
    List<NodeProcess> alive = new ArrayList<>();
    for (int number = 0; number < size(); number++) {
      alive.add(process(number));
    }
    alive.parallelStream().forEach(NodeProcess::kill);
  }

  /** Returns the node's status, or empty if it does not respond within two seconds. */
  public Optional<Report> report(int number) {
    return wasStarted(number)
        ? process(number).ask("status", STATUS_TIMEOUT).map(Report::parse)
        : Optional.empty();
  }

  /** Returns the responding leader with the highest term, if any. */
  public OptionalInt leader() {
    int best = -1;
    long bestTerm = -1;
    for (int number = 0; number < size(); number++) {
      Optional<Report> report = report(number);
      if (report.isPresent() && report.get().isLeader() && report.get().number("term") > bestTerm) {
        best = number;
        bestTerm = report.get().number("term");
      }
    }
    return best < 0 ? OptionalInt.empty() : OptionalInt.of(best);
  }

  /**
   * Waits for a leader and returns its number.
   *
   * @throws IllegalStateException if a node exits unexpectedly or the timeout expires
   */
  public int awaitLeader(Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (System.nanoTime() < deadline) {
      for (int number = 0; number < size(); number++) {
        NodeProcess process = processes[number];
        if (process != null && !process.isAlive() && !process.wasKilled()) {
          throw new IllegalStateException(
              name(number) + " exited unexpectedly: see " + log(number));
        }
      }
      OptionalInt leader = leader();
      if (leader.isPresent()) {
        return leader.getAsInt();
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    throw new IllegalStateException("no leader within " + timeout + ": see " + log(0));
  }

  /** Waits until the node accepts connections and returns {@link System#nanoTime} at that point. */
  public long awaitListening(int number, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    String address = addresses.get(number);
    int colon = address.lastIndexOf(':');
    String host = address.substring(0, colon);
    int port = Integer.parseInt(address.substring(colon + 1));
    while (System.nanoTime() < deadline) {
      try (Socket socket = new Socket()) {
        socket.connect(new InetSocketAddress(host, port), 200);
        return System.nanoTime();
      } catch (IOException e) {
        LockSupport.parkNanos(POLL_NANOS); // not listening yet
      }
    }
    throw new IllegalStateException(name(number) + " is not listening: see " + log(number));
  }

  /** Shuts down all nodes gracefully, keeping their data and logs. */
  @Override
  public void close() {
    Stream.of(processes).filter(process -> process != null).toList().parallelStream()
        .forEach(NodeProcess::close);
  }
}
