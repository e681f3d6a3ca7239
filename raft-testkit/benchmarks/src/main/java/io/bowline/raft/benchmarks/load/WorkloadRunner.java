package io.bowline.raft.benchmarks.load;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.measure.Cell;
import io.bowline.raft.benchmarks.measure.GcStats;
import io.bowline.raft.benchmarks.measure.JitWarmup;
import io.bowline.raft.benchmarks.measure.ResourceCounts;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import org.HdrHistogram.Histogram;

/** Measures one workload on a running cluster, after warming up with that workload. */
public final class WorkloadRunner {
  // Concurrent calls during warm-up. With only one call at a time, the JIT compiler would take too
  // long to warm up.
  private static final int WARM_OUTSTANDING = 64;
  private static final double DRAIN_SECONDS = 15;
  private static final long TICK_NANOS = 100_000_000;

  private final BenchCluster cluster;
  private final double warmupSeconds;
  private final double seconds;
  private final LongConsumer millisDone;

  public WorkloadRunner(
      BenchCluster cluster, double warmupSeconds, double seconds, LongConsumer millisDone) {
    this.cluster = cluster;
    this.warmupSeconds = warmupSeconds;
    this.seconds = seconds;
    this.millisDone = millisDone;
  }

  /** Runs load so that the JIT compiles the write path. */
  public void prewarm(double prewarmSeconds) {
    ClosedLoop loop = new ClosedLoop(cluster.client, Cell.Op.WRITE, 32);
    loop.start(256);
    sleepWithProgress(prewarmSeconds);
    loop.drain(DRAIN_SECONDS);
  }

  /**
   * Measures the workload. The result does not yet include the raw disk and gRPC throughput, which
   * the caller adds for comparison.
   *
   * @param maxJitSeconds how long to extend the warm-up while the JIT compilers are busy
   */
  public WorkloadResult measure(Cell cell, double maxJitSeconds) throws IOException {
    warm(cell);
    ClosedLoop loop = new ClosedLoop(cluster.client, cell.op(), cell.payloadBytes());
    loop.start(cell.outstanding());
    sleepWithProgress(warmupSeconds / 2);
    JitWarmup.awaitQuiet(cluster.nodes, maxJitSeconds);
    long countedFrom = loop.committed.sum();
    ResourceCounts countsBefore = ResourceCounts.of(cluster.nodes);
    BenchCluster.Usage before = cluster.usage();
    long committedBefore = loop.committed.sum();
    loop.measure(true);
    long begin = System.nanoTime();
    long beginMillis = System.currentTimeMillis();
    sleepWithProgress(seconds);
    loop.measure(false);
    long operations = loop.committed.sum() - committedBefore;
    double elapsed = (System.nanoTime() - begin) / 1e9;
    BenchCluster.Usage used = cluster.usage().minus(before);
    long counted = loop.committed.sum() - countedFrom;
    ResourceCounts counts =
        ResourceCounts.of(cluster.nodes).perOperationSince(countsBefore, counted);
    Histogram latency = loop.latencies();
    if (!loop.drain(DRAIN_SECONDS)) {
      throw new IOException(
          "some client calls of workload " + cell + " never completed: check the servers' logs");
    }
    return new WorkloadResult(
        cell,
        operations / elapsed,
        new WorkloadResult.Micros(
            latency.getValueAtPercentile(50) / 1e3,
            latency.getValueAtPercentile(99) / 1e3,
            latency.getValueAtPercentile(99.9) / 1e3),
        cell.op() == Cell.Op.WRITE ? (double) used.applied() / Math.max(1, used.fsyncs()) : 0,
        used.cpuSeconds() * 1e6 / Math.max(1, operations),
        used.compilerSeconds() / elapsed,
        cluster.residentBytes(),
        (double) used.bytes() / Math.max(1, operations),
        (double) used.zeros() / Math.max(1, operations),
        List.of(loop.committed.sum(), loop.notCommitted.sum(), loop.unknown.sum()),
        0,
        0,
        GcStats.of(
            used.allocated().dividedBy(operations),
            cluster.pauses(beginMillis, beginMillis + (long) (elapsed * 1e3))),
        counts);
  }

  private void warm(Cell cell) {
    ClosedLoop loop = new ClosedLoop(cluster.client, cell.op(), cell.payloadBytes());
    loop.start(Math.max(WARM_OUTSTANDING, cell.outstanding()));
    sleepWithProgress(warmupSeconds / 2);
    loop.drain(DRAIN_SECONDS);
  }

  private void sleepWithProgress(double span) {
    long end = System.nanoTime() + (long) (span * 1e9);
    long last = System.nanoTime();
    while (System.nanoTime() < end) {
      LockSupport.parkNanos(Math.min(TICK_NANOS, Math.max(1, end - System.nanoTime())));
      long now = System.nanoTime();
      millisDone.accept((now - last) / 1_000_000);
      last = now;
    }
  }
}
