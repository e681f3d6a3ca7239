package io.bowline.raft.examples.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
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
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description = "Measures goodput under ten times the cluster's capacity.")
final class Shouting implements Callable<Integer> {
  private static final int SHOUTERS = 200;
  private static final int OUTSTANDING = 64;
  private static final double ROUND_SECONDS = 0.05;

  @Option(
      names = "--directory",
      defaultValue = "target/shouting",
      description = "Directory for data and logs.")
  Path directory = Path.of("target", "shouting");

  @Option(names = "--seconds", defaultValue = "15", description = "Duration of each load level.")
  double seconds;

  @Option(names = "--prewarm", defaultValue = "40", description = "Warm-up seconds.")
  double prewarm;

  private final List<Shouter> shouters = new ArrayList<>();
  private final Bounds bounds = new Bounds();

  @Override
  public Integer call() throws IOException {
    try (BenchCluster cluster = new BenchCluster(directory, 3, List.of("-Xmx512m"))) {
      String leader = cluster.nodes.addresses().get(cluster.leader());
      new Meter(cluster, 0, 0, millis -> {}).prewarm(prewarm / 4);
      Stream.generate(() -> new Shouter(leader)).limit(SHOUTERS).forEach(shouters::add);
      shouters.forEach(
          shouter -> {
            shouter.answersBack = true;
            shouter.shout(OUTSTANDING);
          });
      Wait.seconds(prewarm * 3 / 4);
      cluster.separate();
      long term = cluster.term();
      System.out.println(
          "| load | offered/s | committed/s | refused or unknown | well-behaved "
              + "client: calls | failed | p99 ms |\n|---|---|---|---|---|---|---|");
      double most = measure(cluster, OUTSTANDING + " outstanding each", 0);
      shouters.forEach(shouter -> shouter.answersBack = false);
      Wait.seconds(1);
      most = Math.max(most, measure(cluster, "same rate, open loop", most));
      double under = measure(cluster, "ten times the rate", 10 * most);
      bounds.atLeast("goodput at tenfold load / peak goodput", under / most, 0.8);
      bounds.atMost("term changes", (double) (cluster.term() - term), 0);
      bounds.atMost(
          "connections that were closed",
          (double) shouters.stream().filter(shouter -> shouter.wasClosed).count(),
          0);
    } finally {
      shouters.forEach(Shouter::close);
    }
    return bounds.exitCode();
  }

  private long sum(Function<Shouter, LongAdder> of) {
    return shouters.stream().map(of).mapToLong(LongAdder::sum).sum();
  }

  /** Runs one load level and returns the committed writes per second. */
  private double measure(BenchCluster cluster, String name, double offered) {
    ClosedLoop asker = new ClosedLoop(cluster.client, Cell.Op.WRITE, 32);
    asker.measure(true);
    asker.start(1);
    long done = sum(shouter -> shouter.done);
    long failed = sum(shouter -> shouter.failed);
    long begin = System.nanoTime();
    offer(offered, begin);
    double goodput = (sum(shouter -> shouter.done) - done) * 1e9 / (System.nanoTime() - begin);
    asker.drain(15);
    long lost = asker.notCommitted.sum() + asker.unknown.sum();
    System.out.printf(
        Locale.ROOT,
        "| %s | %,.0f | %,.0f | %,d | %,d | %d | %.0f |%n",
        name,
        offered == 0 ? goodput : offered,
        goodput,
        sum(shouter -> shouter.failed) - failed,
        asker.committed.sum(),
        lost,
        asker.latencies().getValueAtPercentile(99) / 1e6);
    if (lost > 0 || asker.committed.sum() < seconds) {
      bounds.hold(
          false, "every call of the well-behaved client commits, within a second on average");
    }
    return goodput;
  }

  /** Sends from the clients round-robin on a fixed schedule, without pausing when late. */
  private void offer(double perSecond, long begin) {
    if (perSecond == 0) {
      Wait.seconds(seconds);
      return;
    }
    int count = (int) Math.ceil(perSecond * ROUND_SECONDS / SHOUTERS);
    for (int turn = 0; System.nanoTime() - begin < seconds * 1e9; turn++) {
      Wait.seconds(turn * ROUND_SECONDS / SHOUTERS - (System.nanoTime() - begin) / 1e9);
      shouters.get(turn % SHOUTERS).shout(count);
    }
  }
}
