package io.bowline.raft.benchmarks.endurance;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.cluster.ServerOptions;
import io.bowline.raft.benchmarks.load.ClosedLoop;
import io.bowline.raft.benchmarks.measure.Cell;
import io.bowline.raft.benchmarks.measure.LineChart;
import io.bowline.raft.benchmarks.measure.SystemStats;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.Report;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Shows that disk, memory and start time stay bounded while a cluster writes at full speed. */
@Command(
    name = "endurance",
    description =
        "Writes at full speed, charts each node's disk and heap use, then times a " + "restart.")
public final class EnduranceBenchmark extends Benchmark {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final double DRAIN_SECONDS = 30;
  private static final long SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final int SAMPLES_PER_ROW = 10;
  private static final double MEBIBYTE = 1 << 20;

  @Option(names = "--minutes", defaultValue = "10", description = "Duration of the load.")
  double minutes;

  @Option(names = "--payload", defaultValue = "1024", description = "Command size in bytes.")
  int payloadBytes;

  @Option(
      names = "--outstanding",
      defaultValue = "1024",
      description = "Number of concurrent commands.")
  int outstanding;

  @Mixin ServerOptions servers = new ServerOptions();

  /** Disk and heap use of each node at one time, in MiB. */
  private record UsageSample(double seconds, List<Double> disk, List<Double> heap, long committed) {
    private String row() {
      return String.format(
          Locale.ROOT, "| %4.0f | %s | %s | %,d |", seconds, text(disk), text(heap), committed);
    }

    private static String text(List<Double> values) {
      return String.join(
          ", ", values.stream().map(f -> String.format(Locale.ROOT, "%,.0f", f)).toList());
    }
  }

  @Override
  protected int run() throws Exception {
    try (BenchCluster cluster = servers.start(directory.resolve("nodes"), 3)) {
      ClosedLoop loop = new ClosedLoop(cluster.client, Cell.Op.WRITE, payloadBytes);
      loop.start(outstanding);
      System.out.println(
          "| s | disk MiB by node | heap after GC MiB by node | committed |\n|---|---|---|---|");
      List<UsageSample> samples = collectSamples(cluster.nodes, loop);
      boolean allEnded = loop.drain(DRAIN_SECONDS);
      draw(samples);
      System.out.printf(
          "%,d committed, %,d refused, %,d unknown%s%n",
          loop.committed.sum(),
          loop.notCommitted.sum(),
          loop.unknown.sum(),
          allEnded ? "" : ", and some calls hang");
      restart(cluster.nodes);
      return allEnded ? 0 : 1;
    }
  }

  private List<UsageSample> collectSamples(ProcessCluster nodes, ClosedLoop loop) {
    List<UsageSample> samples = new ArrayList<>();
    long begun = System.nanoTime();
    long end = begun + (long) (minutes * 60e9);
    while (System.nanoTime() - end < 0) {
      LockSupport.parkNanos(SAMPLE_NANOS);
      List<Double> disk = new ArrayList<>();
      List<Double> heap = new ArrayList<>();
      for (int node = 0; node < nodes.size(); node++) {
        disk.add(SystemStats.bytes(nodes.data(node).toFile()) / MEBIBYTE);
        heap.add(nodes.report(node).map(report -> report.number("heap")).orElse(0L) / MEBIBYTE);
      }
      double seconds = (System.nanoTime() - begun) / 1e9;
      samples.add(new UsageSample(seconds, disk, heap, loop.committed.sum()));
      if (samples.size() % SAMPLES_PER_ROW == 0) {
        System.out.println(samples.get(samples.size() - 1).row());
      }
    }
    return samples;
  }

  private void draw(List<UsageSample> samples) throws IOException {
    LineChart<UsageSample> disk =
        new LineChart<>("log and snapshots", "MiB", samples, UsageSample::seconds);
    LineChart<UsageSample> heap =
        new LineChart<>("heap after a collection", "MiB", samples, UsageSample::seconds);
    for (int node = 0; node < samples.get(0).disk().size(); node++) {
      int number = node;
      disk.line("n" + (node + 1), moment -> moment.disk().get(number));
      heap.line("n" + (node + 1), moment -> moment.heap().get(number));
    }
    disk.save(directory, "endurance-disk");
    heap.save(directory, "endurance-heap");
    System.out.println("charts: " + directory.toAbsolutePath());
  }

  /** Kills and restarts a follower, and prints how long it takes to catch up. */
  private static void restart(ProcessCluster nodes) throws IOException {
    int leader = nodes.awaitLeader(TIMEOUT);
    int follower = (leader + 1) % nodes.size();
    long applied = nodes.report(leader).map(report -> report.number("applied")).orElse(0L);
    nodes.process(follower).kill();
    long begun = System.nanoTime();
    nodes.start(follower);
    double listening = (nodes.awaitListening(follower, TIMEOUT) - begun) / 1e9;
    while (nodes.report(follower).map(EnduranceBenchmark::applied).orElse(0L) < applied) {
      if (System.nanoTime() - begun > TIMEOUT.toNanos()) {
        throw new IOException("the restarted node did not catch up: see " + nodes.log(follower));
      }
      LockSupport.parkNanos(1_000_000);
    }
    System.out.printf(
        Locale.ROOT,
        "restart after kill -9: listens after %.2f s, has applied all %,d entries after %.2f s%n",
        listening,
        applied,
        (System.nanoTime() - begun) / 1e9);
  }

  private static long applied(Report report) {
    return report.number("applied");
  }
}
