package io.bowline.raft.benchmarks.throughput;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.load.ClosedLoop;
import io.bowline.raft.benchmarks.measure.Cell;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.benchmarks.measure.Sleeper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Compares a TLS cluster with a plaintext one. Measurements alternate, so that drift in machine
 * speed affects both equally.
 */
@Command(name = "tls", description = "Compares write performance with and without TLS.")
public final class TlsBenchmark extends Benchmark {
  private static final double MIN_RATIO = 0.7;
  private static final List<Cell> CELLS =
      List.of(
          new Cell(Cell.Op.WRITE, 32, 64),
          new Cell(Cell.Op.WRITE, 32, 1024),
          new Cell(Cell.Op.WRITE, 1024, 1024));

  /** Operations per second and p99 latency in milliseconds. */
  private record Window(double rate, double p99) {}

  @Option(
      names = "--prewarm",
      defaultValue = "120",
      description = "Total warm-up seconds for both clusters.")
  double prewarm;

  @Option(
      names = "--windows",
      defaultValue = "11",
      description = "Number of two-second windows per workload and cluster.")
  int windows;

  @Override
  protected int run() throws IOException {
    PerformanceTargetChecker bounds = new PerformanceTargetChecker();
    List<String> rows = new ArrayList<>();
    try (BenchCluster plain = new BenchCluster(directory.resolve("plain"), 3, List.of("-Xmx1g"));
        BenchCluster tls = new BenchCluster(directory.resolve("tls"), 3, List.of("-Xmx1g"), true)) {
      for (Cell cell : CELLS) {
        System.out.println("warming up with " + cell.name() + " x " + cell.outstanding());
        measure(plain, cell, prewarm / 6);
        measure(tls, cell, prewarm / 6);
      }
      CELLS.forEach(cell -> rows.add(compare(plain, tls, cell, bounds)));
    }
    System.out.println(
        "| cell | plaintext ops/s | TLS ops/s | ratio | plaintext p99 ms | TLS p99 ms | ratio |\n|---|---|---|---|---|---|---|");
    rows.forEach(System.out::println);
    return bounds.exitCode();
  }

  private String compare(
      BenchCluster plain, BenchCluster tls, Cell cell, PerformanceTargetChecker bounds) {
    List<Window> without = new ArrayList<>();
    List<Window> with = new ArrayList<>();
    for (int window = 0; window < 2 * windows; window++) {
      // Measure the clusters in the order plaintext, TLS, TLS, plaintext, and so on, so that
      // neither always goes first.
      boolean isPlain = (window + 1) / 2 % 2 == 0;
      (isPlain ? without : with).add(measure(isPlain ? plain : tls, cell, 2));
    }
    Window before = median(without);
    Window now = median(with);
    String name = cell.name() + " x " + cell.outstanding();
    if (cell.payloadBytes() == 32) {
      bounds.atLeast(name + ", throughput, TLS / plaintext", now.rate() / before.rate(), MIN_RATIO);
      bounds.atLeast(name + ", p99, plaintext / TLS", before.p99() / now.p99(), MIN_RATIO);
    }
    return String.format(
        Locale.ROOT,
        "| %s | %,.0f | %,.0f | %.2f | %.1f | %.1f | %.2f |",
        name,
        before.rate(),
        now.rate(),
        now.rate() / before.rate(),
        before.p99(),
        now.p99(),
        before.p99() / now.p99());
  }

  private static Window median(List<Window> all) {
    return new Window(
        PerformanceTargetChecker.median(all.stream().map(Window::rate).toList()),
        PerformanceTargetChecker.median(all.stream().map(Window::p99).toList()));
  }

  private static Window measure(BenchCluster cluster, Cell cell, double seconds) {
    ClosedLoop loop = new ClosedLoop(cluster.client, cell.op(), cell.payloadBytes());
    loop.start(cell.outstanding());
    Sleeper.seconds(0.4);
    long before = loop.committed.sum();
    long begin = System.nanoTime();
    loop.measure(true);
    Sleeper.seconds(seconds);
    Window window =
        new Window(
            (loop.committed.sum() - before) * 1e9 / (System.nanoTime() - begin),
            loop.latencies().getValueAtPercentile(99) / 1e6);
    loop.drain(15);
    return window;
  }
}
