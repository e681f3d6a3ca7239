package io.bowline.raft.systemtests;

import static org.awaitility.Awaitility.await;

import io.bowline.raft.examples.lab.LocalCluster;
import io.bowline.raft.examples.lab.Report;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Three {@link StressNode} processes with configurable memory and open file limits. */
final class StressCluster implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(60);
  static final int SIZE = 3;

  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(35);
  private static final List<String> FLAGS =
      List.of(
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          // By default, three of four full GCs leave dead objects that count as used heap.
          "-XX:MarkSweepAlwaysCompactCount=1",
          "-Dbowline.log=WARN");

  final LocalCluster nodes;
  private final List<String> flags = new ArrayList<>(FLAGS);
  private volatile List<String> options = List.of();
  private volatile int maxOpenFiles;

  /** Wipes the cluster's directory and takes extra JVM flags. Starts no node. */
  StressCluster(String name, String... more) throws IOException {
    Path directory = Path.of("target", "trial", name);
    LocalCluster.wipe(directory);
    flags.addAll(List.of(more));
    nodes = new LocalCluster(directory, SIZE, this::command);
  }

  /** Sets the extra {@code name=value} arguments for nodes started after this call. */
  StressCluster withOptions(String... more) {
    options = List.of(more);
    return this;
  }

  /** Sets the open file limit for nodes started after this call. */
  StressCluster withMaxOpenFiles(int limit) {
    maxOpenFiles = limit;
    return this;
  }

  private List<String> command(LocalCluster cluster, int number) {
    List<String> all = new ArrayList<>();
    for (int peer = 0; peer < SIZE; peer++) {
      all.add(cluster.name(peer) + "=" + cluster.addresses().get(peer));
    }
    List<String> arguments = new ArrayList<>();
    arguments.add("node=" + cluster.name(number));
    arguments.add("data=" + cluster.data(number));
    arguments.add("nodes=" + String.join(",", all));
    arguments.addAll(options);
    List<String> java = LocalCluster.java(flags, StressNode.class.getName(), arguments);
    if (maxOpenFiles == 0) {
      return java;
    }
    List<String> limited = new ArrayList<>();
    limited.addAll(List.of("bash", "-c", "ulimit -n " + maxOpenFiles + "; exec \"$@\"", "node"));
    limited.addAll(java);
    return limited;
  }

  /** Starts all nodes, waits for a leader and returns its number. */
  int startAll() throws IOException {
    nodes.startAll();
    return nodes.awaitLeader(TIMEOUT);
  }

  /** Sends a control command to the node and returns its status. */
  Report send(int node, String request) {
    return Report.parse(
        nodes
            .process(node)
            .ask(request, REPLY_TIMEOUT)
            .orElseThrow(
                () ->
                    new AssertionError(
                        nodes.name(node) + " did not respond: see " + nodes.log(node))));
  }

  Report report(int node) {
    return send(node, "status=1");
  }

  /** Waits until the node has applied at least the given number of commands. */
  void awaitApplied(int node, long commands) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> report(node).number("applied") >= commands);
  }

  /** Returns the node's heap usage in bytes after a full GC. */
  long liveHeapBytes(int node) {
    return send(node, "gc=1").number("heap");
  }

  /** Measures the commits per second of the node's load generator over the given time. */
  double measureCommitRate(int node, Duration time) {
    long before = report(node).number("committed");
    long started = System.nanoTime();
    runFor(time);
    long after = report(node).number("committed");
    return (after - before) * 1e9 / (System.nanoTime() - started);
  }

  /** Blocks for the given time while the nodes keep running. */
  static void runFor(Duration time) {
    long end = System.nanoTime() + time.toNanos();
    while (System.nanoTime() - end < 0) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
  }

  @Override
  public void close() {
    nodes.close();
  }
}
