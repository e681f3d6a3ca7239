package io.bowline.raft.benchmarks.restart;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.load.OpenLoopLoadGenerator;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.benchmarks.measure.Sleeper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Measures how long clients wait after the leader's process is killed.
@Command(
    name = "kills",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description = "Repeatedly kills the leader with SIGKILL under a constant-rate load.")
public final class LeaderKillBenchmark implements Callable<Integer> {
  private static final long MEDIAN_MILLIS = 150;

  /// The longest acceptable gap between acknowledgements after a kill: two election timeouts.
  private static final long WORST_MILLIS = 2_000;

  /// How long measurement continues after a failover, so that stalls just after the election count
  /// as part of the outage.
  private static final double SETTLE_SECONDS = 0.5;

  @Mixin RestartBenchmarkSupport restarts = new RestartBenchmarkSupport();

  @Option(
      names = "--kills",
      defaultValue = "20",
      description = "Number of times to kill the leader.")
  int kills;

  @Override
  public Integer call() throws IOException, InterruptedException {
    PerformanceTargetChecker bounds = new PerformanceTargetChecker();
    List<Long> gaps = new ArrayList<>();
    try (BenchCluster cluster = restarts.cluster();
        OpenLoopLoadGenerator load = new OpenLoopLoadGenerator(cluster, restarts.standby)) {
      load.start(restarts.rate, restarts.warmup);
      System.out.println(
          "| kill | leader | terms | gap ms | while its JVM starts ms | while it catches up ms |\n|---|---|---|---|---|---|");
      while (gaps.size() < kills) {
        gaps.add(kill(cluster, load, gaps.size() + 1));
      }
      load.stopAndVerify(bounds);
    }
    double median = PerformanceTargetChecker.median(gaps);
    long worst = Collections.max(gaps);
    if (restarts.leaseMillis == 0) {
      bounds.atMost("median gap, ms", median, MEDIAN_MILLIS);
      bounds.atMost("worst gap, ms", (double) worst, WORST_MILLIS);
    } else {
      System.out.printf(
          Locale.ROOT, "with leases: median gap %,.0f ms, worst %,d ms%n", median, worst);
    }
    return bounds.exitCode();
  }

  private long kill(BenchCluster cluster, OpenLoopLoadGenerator load, int number)
      throws IOException {
    int leader;
    do {
      leader = cluster.leader();
      restarts.prepare(cluster, load, leader);
    } while (leader != cluster.leader());
    long term = cluster.term();
    cluster.nodes.process(leader).kill();
    // Let the clients send more calls. Only a new leader can answer these, so waiting for them
    // below waits for the failover.
    Sleeper.seconds(SETTLE_SECONDS);
    load.awaitBacklog();
    Sleeper.seconds(SETTLE_SECONDS);
    long gap = load.driver.gaps.getAndReset().toMillis();
    RestartBenchmarkSupport.StartupGaps back =
        RestartBenchmarkSupport.restartNode(cluster, load, leader);
    System.out.printf(
        Locale.ROOT,
        "| %d | %s | %d to %d | %,d | %,d | %,d |%n",
        number,
        cluster.nodes.name(leader),
        term,
        cluster.term(),
        gap,
        back.starting(),
        back.catchingUp());
    return gap;
  }
}
