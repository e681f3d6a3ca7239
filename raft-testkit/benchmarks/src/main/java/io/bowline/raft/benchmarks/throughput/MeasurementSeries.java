package io.bowline.raft.benchmarks.throughput;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.load.ClosedLoop;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.benchmarks.measure.ResourceCounts;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/// Repeated measurements of one workload, interleaved with those of other workloads.
final class MeasurementSeries {
  static final String HEADER =
      "| call | outstanding | op/s | p50 ms | p99 ms | servers' CPU us/op | JIT us/op "
          + "| gRPC messages/op |\n|---|--:|--:|--:|--:|--:|--:|--:|";

  private static final double LEAD_IN_SECONDS = 0.1;
  private static final double DRAIN_SECONDS = 15;

  /// Makes one call of one client.
  interface Call extends Supplier<CompletableFuture<Outcome<Long>>> {}

  /// One measurement.
  record Window(double perSecond, double p50Micros, double p99Micros, ResourceCounts perCall) {
    double cpuMicros() {
      return perCall.cpuMicros();
    }
  }

  private final String name;
  private final int outstanding;
  private final List<Call> clients;
  private final List<Window> windows = new ArrayList<>();

  /// Creates a series in which each client keeps `outstanding` calls in flight.
  MeasurementSeries(String name, int outstanding, List<Call> clients) {
    this.name = name;
    this.outstanding = outstanding;
    this.clients = clients;
  }

  /// Runs the workload for the given time and records the result as one measurement.
  void measure(BenchCluster cluster, double seconds) throws IOException {
    List<ClosedLoop> loops = clients.stream().map(ClosedLoop::new).toList();
    ResourceCounts before = ResourceCounts.of(cluster.nodes);
    loops.forEach(loop -> loop.start(outstanding));
    Sleeper.seconds(LEAD_IN_SECONDS);
    loops.forEach(loop -> loop.measure(true));
    long begin = System.nanoTime();
    Sleeper.seconds(seconds);
    loops.forEach(loop -> loop.measure(false));
    double elapsed = (System.nanoTime() - begin) / 1e9;
    Histogram latencies = new Histogram(3);
    long calls = 0;
    // Stop all clients first, so that none keeps up its load while another's calls are awaited.
    loops.forEach(ClosedLoop::stop);
    for (ClosedLoop loop : loops) {
      if (!loop.drain(DRAIN_SECONDS) || loop.notCommitted.sum() + loop.unknown.sum() > 0) {
        throw new IOException(
            "some client calls of workload '"
                + name
                + "' failed or never completed: check the servers' logs");
      }
      latencies.add(loop.latencies());
      calls += loop.committed.sum();
    }
    windows.add(
        new Window(
            latencies.getTotalCount() / elapsed,
            latencies.getValueAtPercentile(50) / 1e3,
            latencies.getValueAtPercentile(99) / 1e3,
            ResourceCounts.of(cluster.nodes).perOperationSince(before, calls)));
  }

  /// Discards the measurements taken during warm-up.
  void clear() {
    windows.clear();
  }

  /// Divides each measurement of this series by the one that `other` took in the same round, and
  /// returns the median ratio. Comparing measurements taken close together cancels out drift in the
  /// machine's speed.
  double ratioTo(MeasurementSeries other, ToDoubleFunction<Window> metric) {
    return PerformanceTargetChecker.median(
        IntStream.range(0, windows.size())
            .mapToObj(round ->
                metric.applyAsDouble(windows.get(round))
                    / metric.applyAsDouble(other.windows.get(round)))
            .toList());
  }

  /// Formats the medians as a table row.
  String row() {
    return String.format(
        Locale.ROOT,
        "| %s | %s%d | %,.0f | %.3f | %.3f | %.2f | %.2f | %.3f |",
        name,
        clients.size() == 1 ? "" : clients.size() + " x ",
        outstanding,
        median(Window::perSecond),
        median(Window::p50Micros) / 1e3,
        median(Window::p99Micros) / 1e3,
        median(Window::cpuMicros),
        median(window -> window.perCall().compilerMicros()),
        median(window -> window.perCall().messages()));
  }

  private double median(Function<Window, Double> metric) {
    return PerformanceTargetChecker.median(windows.stream().map(metric).toList());
  }
}
