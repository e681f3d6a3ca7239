package io.bowline.raft.benchmarks.endurance;

import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.load.ClosedLoop;
import io.bowline.raft.benchmarks.load.OpenLoopLoadGenerator;
import io.bowline.raft.benchmarks.measure.Cell;
import io.bowline.raft.benchmarks.measure.GcStats;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.benchmarks.measure.SystemStats;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Checks that a frozen follower with open connections neither slows the leader nor grows its
 * memory.
 */
@Command(
    name = "stopped",
    description =
        "Freezes a follower with SIGSTOP under a constant-rate load and monitors " + "the leader.")
public final class StoppedFollowerBenchmark extends Benchmark {
  private static final double MIN_THROUGHPUT_RATIO = 0.95;
  private static final double MAX_P99_RATIO = 1.2;

  /** Allowed growth of heap or direct memory. Netty allocates direct memory in steps of 4 MiB. */
  private static final long MAX_GROWTH_MIB = 8;

  /**
   * Allowed growth of resident memory, which is larger because the JIT and malloc retain freed
   * memory.
   */
  private static final long MAX_RESIDENT_GROWTH_MIB = 32;

  private static final double PEAK_WINDOW_SECONDS = 5;
  private static final double DRAIN_SECONDS = 30;

  @Option(
      names = "--minutes",
      defaultValue = "10",
      description = "How long the follower stays frozen.")
  double minutes;

  @Option(
      names = "--rate",
      defaultValue = "0",
      description =
          "Writes per second; 0 means half the measured peak with 64 concurrent 32-byte"
              + " writes.")
  int rate;

  @Option(names = "--warmup", defaultValue = "45", description = "Warm-up seconds at full speed.")
  double warmup;

  @Option(
      names = "--row",
      defaultValue = "60",
      description =
          "Seconds per report row. One row is measured before the follower is frozen. "
              + "Memory growth is counted from the row after that.")
  double rowSeconds;

  /** The heap is pre-touched so that first use of its pages does not look like memory growth. */
  @Option(
      names = "--jvm",
      split = " ",
      defaultValue = "-Xms512m -Xmx512m -XX:+AlwaysPreTouch",
      description = "JVM flags for the servers.")
  List<String> jvm = List.of();

  /**
   * The measurements for one row of the report. Sizes refer to the leader and are in MiB: its
   * memory use at the end of the interval, and its largest log size during the interval.
   */
  private record Span(
      double seconds, Histogram latencies, long heap, long direct, long resident, long log) {
    double perSecond() {
      return latencies.getTotalCount() / seconds;
    }

    void print(String name) {
      System.out.printf(
          Locale.ROOT,
          "| %s | %,.0f | %.2f | %.2f | %d | %d | %d | %d |%n",
          name,
          perSecond(),
          latencies.getValueAtPercentile(50) / 1e6,
          latencies.getValueAtPercentile(99) / 1e6,
          heap,
          direct,
          resident,
          log);
    }
  }

  @Override
  protected int run() throws IOException, InterruptedException {
    List<String> flags = new ArrayList<>(jvm);
    flags.add(GcStats.TRACK_DIRECT);
    PerformanceTargetChecker bounds = new PerformanceTargetChecker();
    try (BenchCluster cluster = new BenchCluster(directory, 3, flags)) {
      int maximum = measurePeakRate(cluster);
      int offered = rate > 0 ? rate : maximum / 2;
      System.out.printf(Locale.ROOT, "peak: %,d writes/s; offered: %,d%n", maximum, offered);
      try (OpenLoopLoadGenerator load = new OpenLoopLoadGenerator(cluster, false)) {
        load.start(offered, warmup / 3);
        measure(cluster, load, bounds);
        load.stopAndVerify(bounds);
      }
    }
    return bounds.exitCode();
  }

  private int measurePeakRate(BenchCluster cluster) throws IOException {
    System.out.println("warming up");
    ClosedLoop loop = new ClosedLoop(cluster.client, Cell.Op.WRITE, 32);
    loop.start(64);
    Sleeper.seconds(warmup);
    long before = loop.committed.sum();
    Sleeper.seconds(PEAK_WINDOW_SECONDS);
    long committed = loop.committed.sum() - before;
    if (!loop.drain(DRAIN_SECONDS)) {
      throw new IOException("some client calls never completed: check the servers' logs");
    }
    return (int) (committed / PEAK_WINDOW_SECONDS);
  }

  private void measure(
      BenchCluster cluster, OpenLoopLoadGenerator load, PerformanceTargetChecker bounds)
      throws IOException {
    int leader = cluster.leader();
    int follower = (leader + 1) % cluster.nodes.size();
    long term = cluster.term();
    System.out.println(
        "| stopped for s | writes/s | p50 ms | p99 ms | heap after GC MiB | direct MiB | resident MiB | log MiB |\n|---|---|---|---|---|---|---|---|");
    // Ask for the leader's memory use once before measuring. The first such request loads classes,
    // which would otherwise look like memory growth.
    cluster.ask(leader, "memory");
    Span before = span(cluster, load, leader);
    before.print("before");
    List<Span> during = new ArrayList<>();
    cluster.nodes.process(follower).pause();
    try {
      do {
        during.add(span(cluster, load, leader));
        during.get(during.size() - 1).print(Long.toString(Math.round(during.size() * rowSeconds)));
      } while (during.size() < 2 || during.size() * rowSeconds < minutes * 60);
    } finally {
      cluster.nodes.process(follower).resume();
    }
    long resumed = System.nanoTime();
    cluster.awaitCaughtUp(follower);
    System.out.printf(
        Locale.ROOT,
        "the follower caught up %.1f s after SIGCONT%n",
        (System.nanoTime() - resumed) / 1e9);
    bounds.atMost("changes of term", (double) (cluster.term() - term), 0);
    checkTargets(before, during, bounds);
  }

  /** Measures one interval, then runs a full GC whose pause is excluded from the latencies. */
  private Span span(BenchCluster cluster, OpenLoopLoadGenerator load, int leader)
      throws IOException {
    load.awaitBacklog();
    load.takeLatencies();
    long begin = System.nanoTime();
    long log = 0;
    while (System.nanoTime() - begin < rowSeconds * 1e9) {
      Sleeper.seconds(1);
      log = Math.max(log, SystemStats.bytes(cluster.nodes.data(leader).resolve("log").toFile()));
    }
    Histogram latencies = load.takeLatencies();
    double seconds = (System.nanoTime() - begin) / 1e9;
    Report memory = cluster.ask(leader, "memory");
    long resident = SystemStats.residentBytes(cluster.nodes.process(leader).pid());
    return new Span(
        seconds,
        latencies,
        memory.number("live") >> 20,
        memory.number("direct") >> 20,
        resident >> 20,
        log >> 20);
  }

  private static void checkTargets(
      Span before, List<Span> during, PerformanceTargetChecker bounds) {
    bounds.atMost("growth of the heap, MiB", growth(during, Span::heap), MAX_GROWTH_MIB);
    bounds.atMost("growth of direct memory, MiB", growth(during, Span::direct), MAX_GROWTH_MIB);
    bounds.atMost(
        "growth of resident memory, MiB", growth(during, Span::resident), MAX_RESIDENT_GROWTH_MIB);
    // The log size limit from docs/operations/configuration.md.
    double logBytes =
        2.5 * SnapshotConfig.defaults().everyLogBytes()
            + 5 * StorageOptions.defaults().segmentBytes();
    bounds.atMost("log, MiB", max(during, Span::log), logBytes / (1 << 20));
    Histogram all = new Histogram(3);
    during.forEach(span -> all.add(span.latencies()));
    double perSecond = all.getTotalCount() / during.stream().mapToDouble(Span::seconds).sum();
    bounds.atLeast(
        "throughput with the follower frozen / before",
        perSecond / before.perSecond(),
        MIN_THROUGHPUT_RATIO);
    bounds.atMost(
        "p99 latency with the follower frozen / before",
        (double) all.getValueAtPercentile(99) / before.latencies().getValueAtPercentile(99),
        MAX_P99_RATIO);
  }

  /** Returns the metric's peak minus its value in the first interval. */
  private static double growth(List<Span> spans, ToLongFunction<Span> metric) {
    return max(spans, metric) - metric.applyAsLong(spans.get(0));
  }

  private static double max(List<Span> spans, ToLongFunction<Span> metric) {
    return (double) spans.stream().mapToLong(metric).max().orElseThrow();
  }
}
