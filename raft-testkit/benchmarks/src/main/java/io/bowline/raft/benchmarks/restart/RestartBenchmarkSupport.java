package io.bowline.raft.benchmarks.restart;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.cluster.BenchNode;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.load.OpenLoopLoadGenerator;
import io.bowline.raft.benchmarks.measure.Sleeper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// The options and steps with which [LeaderKillBenchmark] restarts nodes under load.
final class RestartBenchmarkSupport {
  /// JVM flags that keep the servers' JVM effects out of the measurement. The C2 compiler is off,
  /// because it occupies two CPUs for a minute after each start. The heap is pre-touched to avoid
  /// page faults during GC. Huge pages let peers notice a killed server sooner: the kernel resets a
  /// dead process's connections only after freeing its memory, and huge pages are freed faster.
  private static final String FLAGS =
      "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms384m -Xmx384m -Xmn16m -XX:+AlwaysPreTouch -XX:+UseTransparentHugePages -XX:MetaspaceSize=256m -Dbowline.log=INFO";

  @Option(
      names = "--directory",
      defaultValue = "target/restarts",
      description = "Directory for data and logs. Must be new, empty or from an earlier benchmark.")
  Path directory = Path.of("target", "restarts");

  @Option(
      names = "--rate",
      defaultValue = "13000",
      description =
          "Writes per second. The default is about a quarter of the peak with 64 "
              + "concurrent 32-byte writes.")
  int rate;

  @Option(
      names = "--lease-millis",
      defaultValue = "0",
      description = "The group's leaseBound; 0 disables leases.")
  long leaseMillis;

  @Option(
      names = "--standby",
      arity = "1",
      defaultValue = "true",
      description = "Whether the clients stay connected to all nodes, as they do by default.")
  boolean standby;

  @Option(
      names = "--warmup",
      defaultValue = "10",
      description = "Warm-up seconds, during which the load rises to the full rate.")
  double warmup;

  @Option(
      names = "--rest",
      defaultValue = "1",
      description = "Seconds to wait before stopping the next node.")
  double pauseSeconds;

  @Option(
      names = "--jvm",
      split = " ",
      defaultValue = FLAGS,
      description = "JVM flags for the servers.")
  List<String> jvm = List.of();

  @Spec(Spec.Target.MIXEE)
  CommandSpec command = CommandSpec.create();

  BenchCluster cluster() throws IOException {
    Benchmark.claim(directory, command.commandLine());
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

  /// Prepares to stop the node. Takes a snapshot so that restart time does not grow with the log.
  void prepare(BenchCluster cluster, OpenLoopLoadGenerator load, int node) throws IOException {
    cluster.ask(node, "snapshot");
    Sleeper.seconds(pauseSeconds);
    load.awaitBacklog();
    load.driver.gaps.getAndReset();
  }

  /// The longest times, in milliseconds, in which clients received no acknowledgement while a
  /// restarting node competed with the others for this machine's CPUs.
  ///
  /// @param starting until the node has opened the group
  /// @param catchingUp from then until it has caught up with the leader
  record StartupGaps(long starting, long catchingUp) {}

  static StartupGaps restartNode(BenchCluster cluster, OpenLoopLoadGenerator load, int node)
      throws IOException {
    cluster.nodes.start(node);
    cluster.ask(node, "status");
    long starting = load.driver.gaps.getAndReset().toMillis();
    cluster.awaitCaughtUp(node);
    // Wait a second time, because the leader committed more entries while the node was catching
    // up.
    cluster.awaitCaughtUp(node);
    return new StartupGaps(starting, load.driver.gaps.getAndReset().toMillis());
  }
}
