package io.bowline.raft.benchmarks.throughput;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.measure.JitWarmup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Option;

/// The options and the schedule of a benchmark that compares workloads on one cluster.
final class AlternatingRounds {
  /// Adds one window to a series.
  interface Measurement {
    void run(MeasurementSeries series, double seconds) throws IOException, InterruptedException;
  }

  @Option(names = "--seconds", defaultValue = "0.6", description = "Length of each window.")
  double seconds;

  @Option(names = "--rounds", defaultValue = "9", description = "Number of windows per workload.")
  int count;

  @Option(
      names = "--prewarm",
      defaultValue = "130",
      description = "Maximum seconds to wait for the JIT compilers.")
  double prewarm;

  /// Discards rounds until the JIT compilers are quiet, then measures, and prints the medians.
  void run(BenchCluster cluster, List<MeasurementSeries> table, Measurement measurement)
      throws IOException, InterruptedException {
    List<MeasurementSeries> order = new ArrayList<>(table);
    JitWarmup.Step<InterruptedException> round =
        () -> {
          for (MeasurementSeries series : order) {
            measurement.run(series, seconds);
          }
          Collections.reverse(order); // so that no workload always follows the same one
        };
    System.out.println("warming up");
    JitWarmup.repeatUntilQuiet(cluster.nodes, prewarm, round);
    table.forEach(MeasurementSeries::clear);
    for (int number = 1; number <= count; number++) {
      System.out.println("round " + number + " of " + count);
      round.run();
    }
    System.out.println(MeasurementSeries.HEADER);
    table.forEach(series -> System.out.println(series.row()));
  }
}
