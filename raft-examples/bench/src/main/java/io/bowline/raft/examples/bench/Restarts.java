package io.bowline.raft.examples.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Option;

/** The options and steps of the measurements in which nodes end and come back under load. */
final class Restarts {
  /**
   * No second compiler, which would take two processors for a minute after each start; no first
   * touch of memory within a collection; large pages, for the kernel frees a dead process's memory
   * before it resets its connections.
   */
  private static final String FLAGS =
      "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms384m -Xmx384m -Xmn16m -XX:+AlwaysPreTouch -XX:+UseTransparentHugePages -XX:MetaspaceSize=256m -Dbowline.log=INFO";

  @Option(names = "--directory", defaultValue = "target/restarts", description = "Data and logs.")
  Path directory = Path.of("target", "restarts");

  @Option(
      names = "--rate",
      defaultValue = "13000",
      description = "Writes a second: a quarter of what the bench reaches with 32 B x 64.")
  int rate;

  @Option(names = "--lease-millis", defaultValue = "0", description = "leaseBound; 0: no leases.")
  long leaseMillis;

  @Option(
      names = "--standby",
      arity = "1",
      defaultValue = "true",
      description = "Whether the clients stay connected to all nodes, as they do by default.")
  boolean standby;

  @Option(names = "--warmup", defaultValue = "10", description = "Seconds of rising load.")
  double warmup;

  @Option(names = "--rest", defaultValue = "1", description = "Seconds before the next node ends.")
  double rest;

  @Option(names = "--jvm", split = " ", defaultValue = FLAGS, description = "The servers'.")
  List<String> jvm = List.of();

  BenchCluster cluster() throws IOException {
    List<String> flags = new ArrayList<>(jvm);
    flags.add(BenchNode.leaseFlag(leaseMillis));
    System.out.printf(
        Locale.ROOT,
        "%,d writes/s, leaseBound %d ms, standby %b; warming up%n",
        rate,
        leaseMillis,
        standby);
    return new BenchCluster(directory, 3, flags);
  }

  /** That node is the next to end. A snapshot keeps its start as short as the first one's. */
  void prepare(BenchCluster cluster, OpenLoop load, int node) throws IOException {
    cluster.ask(node, "snapshot");
    Wait.seconds(rest);
    load.awaitBacklog();
    load.gaps.take();
  }

  /**
   * The longest gaps, in ms, while a node takes processors that would be another machine's.
   *
   * @param starting until its JVM has opened the group
   * @param catchingUp from then until it has applied what the leader had
   */
  record ComingUp(long starting, long catchingUp) {}

  static ComingUp bringBack(BenchCluster cluster, OpenLoop load, int node) throws IOException {
    cluster.nodes.start(node);
    cluster.ask(node, "status");
    long starting = load.gaps.take().toMillis();
    cluster.awaitFollowing(node);
    cluster.awaitFollowing(node); // and what came meanwhile
    return new ComingUp(starting, load.gaps.take().toMillis());
  }
}
