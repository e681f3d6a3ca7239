package io.bowline.raft.benchmarks.restart;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.load.OpenLoopLoadGenerator;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.fixtures.NodeProcess;
import java.io.IOException;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Measures how long clients wait during a graceful rolling restart.
@Command(
    name = "rolling",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description = "Restarts each node with SIGTERM under a constant-rate load.")
public final class RollingRestartBenchmark implements Callable<Integer> {
  /// The longest acceptable gap between acknowledgements: under a tenth of an election timeout.
  private static final long GAP_MILLIS = 99;

  private static final long EXIT_SECONDS = 30;

  @Mixin RestartBenchmarkSupport restarts = new RestartBenchmarkSupport();

  @Option(names = "--rounds", defaultValue = "3", description = "How often each node restarts.")
  int rounds;

  private long longestMillis;
  private long longestStartupGapMillis;
  private int leaders;

  @Override
  public Integer call() throws IOException, InterruptedException {
    PerformanceTargetChecker bounds = new PerformanceTargetChecker();
    try (BenchCluster cluster = restarts.cluster();
        OpenLoopLoadGenerator load = new OpenLoopLoadGenerator(cluster, restarts.standby)) {
      load.start(restarts.rate, restarts.warmup);
      System.out.println(
          "| round | node | role | exited after ms | gap ms | while its JVM starts "
              + "ms | while it catches up ms |\n|---|---|---|---|---|---|---|");
      for (int round = 1; round <= rounds; round++) {
        for (int node = 0; node < cluster.nodes.size(); node++) {
          restart(cluster, load, round, node);
        }
      }
      load.stopAndVerify(bounds);
    }
    bounds.atLeast("leaders restarted", leaders, rounds);
    String what = "longest gap between SIGTERM and one second after exit, ms";
    if (restarts.leaseMillis == 0) {
      bounds.atMost(what, (double) longestMillis, GAP_MILLIS);
    } else {
      System.out.println("with leases: " + what + ": " + longestMillis);
    }
    System.out.println("longest gap while a node comes up, ms: " + longestStartupGapMillis);
    return bounds.exitCode();
  }

  private void restart(BenchCluster cluster, OpenLoopLoadGenerator load, int round, int node)
      throws IOException {
    restarts.prepare(cluster, load, node);
    boolean leads = cluster.leader() == node;
    NodeProcess process = cluster.nodes.process(node);
    long begin = System.nanoTime();
    process.terminate();
    if (!process.awaitExit(EXIT_SECONDS)) {
      throw new IOException("a server did not exit after SIGTERM: see " + cluster.nodes.log(node));
    }
    long ended = (System.nanoTime() - begin) / 1_000_000;
    Sleeper.seconds(1);
    long gap = load.driver.gaps.getAndReset().toMillis();
    RestartBenchmarkSupport.StartupGaps back =
        RestartBenchmarkSupport.restartNode(cluster, load, node);
    System.out.printf(
        Locale.ROOT,
        "| %d | %s | %s | %,d | %,d | %,d | %,d |%n",
        round,
        cluster.nodes.name(node),
        leads ? "leader" : "follower",
        ended,
        gap,
        back.starting(),
        back.catchingUp());
    leaders += leads ? 1 : 0;
    longestMillis = Math.max(longestMillis, gap);
    longestStartupGapMillis =
        Math.max(longestStartupGapMillis, Math.max(back.starting(), back.catchingUp()));
  }
}
