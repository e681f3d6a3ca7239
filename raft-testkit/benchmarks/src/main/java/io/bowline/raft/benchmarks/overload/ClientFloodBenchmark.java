package io.bowline.raft.benchmarks.overload;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.load.ClosedLoop;
import io.bowline.raft.benchmarks.load.WorkloadRunner;
import io.bowline.raft.benchmarks.measure.Cell;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.benchmarks.measure.Sleeper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures goodput when 200 clients that never back off offer ten times the cluster's capacity, and
 * checks that a well-behaved client is still served. Servers and clients run on separate CPUs.
 */
@Command(
    name = "shouting",
    description = "Measures goodput under ten times the cluster's capacity.")
public final class ClientFloodBenchmark extends Benchmark {
  private static final int FLOOD_CLIENTS = 200;
  private static final int OUTSTANDING = 64;
  private static final double ROUND_SECONDS = 0.05;

  @Option(names = "--seconds", defaultValue = "15", description = "Duration of each load level.")
  double seconds;

  @Option(names = "--prewarm", defaultValue = "40", description = "Warm-up seconds.")
  double prewarm;

  private final List<FloodClient> floodClients = new ArrayList<>();
  private final PerformanceTargetChecker bounds = new PerformanceTargetChecker();

  @Override
  protected int run() throws IOException {
    try (BenchCluster cluster = new BenchCluster(directory, 3, List.of("-Xmx512m"))) {
      String leader = cluster.nodes.addresses().get(cluster.leader());
      new WorkloadRunner(cluster, 0, 0, millis -> {}).prewarm(prewarm / 4);
      Stream.generate(() -> new FloodClient(leader))
          .limit(FLOOD_CLIENTS)
          .forEach(floodClients::add);
      floodClients.forEach(
          client -> {
            client.closedLoop = true;
            client.sendCommands(OUTSTANDING);
          });
      Sleeper.seconds(prewarm * 3 / 4);
      cluster.pinToSeparateCpus();
      long term = cluster.term();
      System.out.println(
          "| load | offered/s | committed/s | refused or unknown | well-behaved "
              + "client: calls | failed | p99 ms |\n|---|---|---|---|---|---|---|");
      double peak = measure(cluster, OUTSTANDING + " outstanding each", 0);
      floodClients.forEach(client -> client.closedLoop = false);
      Sleeper.seconds(1);
      peak = Math.max(peak, measure(cluster, "same rate, open loop", peak));
      double overloaded = measure(cluster, "ten times the rate", 10 * peak);
      bounds.atLeast("goodput at tenfold load / peak goodput", overloaded / peak, 0.8);
      bounds.atMost("term changes", (double) (cluster.term() - term), 0);
      List<String> closeReasons =
          floodClients.stream().flatMap(client -> Stream.ofNullable(client.closeReason)).toList();
      closeReasons.stream().distinct().forEach(reason -> System.out.println("closed: " + reason));
      bounds.atMost("connections that were closed", closeReasons.size(), 0);
    } finally {
      floodClients.forEach(FloodClient::close);
    }
    return bounds.exitCode();
  }

  private long sum(Function<FloodClient, LongAdder> of) {
    return floodClients.stream().map(of).mapToLong(LongAdder::sum).sum();
  }

  /**
   * Offers the given number of writes per second, prints a report row and returns the committed
   * writes per second.
   */
  private double measure(BenchCluster cluster, String name, double offered) {
    ClosedLoop wellBehaved = new ClosedLoop(cluster.client, Cell.Op.WRITE, 32);
    wellBehaved.measure(true);
    wellBehaved.start(1);
    long done = sum(client -> client.done);
    long failed = sum(client -> client.failed);
    long begin = System.nanoTime();
    offer(offered, begin);
    double goodput = (sum(client -> client.done) - done) * 1e9 / (System.nanoTime() - begin);
    wellBehaved.drain(15);
    long lost = wellBehaved.notCommitted.sum() + wellBehaved.unknown.sum();
    System.out.printf(
        Locale.ROOT,
        "| %s | %,.0f | %,.0f | %,d | %,d | %d | %.0f |%n",
        name,
        offered == 0 ? goodput : offered,
        goodput,
        sum(client -> client.failed) - failed,
        wellBehaved.committed.sum(),
        lost,
        wellBehaved.latencies().getValueAtPercentile(99) / 1e6);
    if (lost > 0 || wellBehaved.committed.sum() < seconds) {
      bounds.check(
          false, "every call of the well-behaved client commits, within a second on average");
    }
    return goodput;
  }

  /**
   * Sends {@code perSecond} commands per second, from each flooding client in turn. If sending
   * falls behind schedule, it continues without pauses until it has caught up.
   */
  private void offer(double perSecond, long begin) {
    if (perSecond == 0) {
      Sleeper.seconds(seconds);
      return;
    }
    int count = (int) Math.ceil(perSecond * ROUND_SECONDS / FLOOD_CLIENTS);
    for (int batch = 0; System.nanoTime() - begin < seconds * 1e9; batch++) {
      Sleeper.seconds(batch * ROUND_SECONDS / FLOOD_CLIENTS - (System.nanoTime() - begin) / 1e9);
      floodClients.get(batch % FLOOD_CLIENTS).sendCommands(count);
    }
  }
}
