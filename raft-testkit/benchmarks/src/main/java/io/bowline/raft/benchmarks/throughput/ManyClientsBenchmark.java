package io.bowline.raft.benchmarks.throughput;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.benchmarks.measure.SystemStats;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Checks that thousands of clients in one process need only a few threads and connections.
@Command(
    name = "clients",
    description = "Opens thousands of clients in this process, each writing periodically.")
public final class ManyClientsBenchmark extends Benchmark {
  private static final int NODES = 3;
  private static final int MAX_THREADS = 64;
  private static final long SECOND = 1_000_000_000L;

  @Option(
      names = "--clients",
      defaultValue = "3000",
      description = "Number of clients, sharing one transport.")
  int count;

  @Option(names = "--opened", defaultValue = "60", description = "Clients to open per second.")
  int opensPerSecond;

  @Option(names = "--every", defaultValue = "1", description = "Seconds between a client's calls.")
  int intervalSeconds;

  @Option(
      names = "--seconds",
      defaultValue = "120",
      description = "Duration of the load after all clients are open.")
  int seconds;

  private final LongAdder submitted = new LongAdder();
  private final LongAdder committed = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final Recorder latencies = new Recorder(3);
  private long peakConnections;

  @Override
  protected int run() throws IOException {
    List<RaftClient<byte[], Long>> clients = new ArrayList<>();
    ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
    try (BenchCluster cluster = new BenchCluster(directory, NODES, List.of("-Xmx1g"));
        GrpcClientTransport transport = GrpcClientTransport.plaintext()) {
      long begin = System.nanoTime();
      while (clients.size() < count) {
        Sleeper.seconds(
            Math.max(0, begin + clients.size() * SECOND / opensPerSecond - System.nanoTime())
                / 1e9);
        RaftClient<byte[], Long> client = cluster.clientBuilder().transport(transport).open();
        clients.add(client);
        ScheduledFuture<?> _ =
            scheduler.scheduleAtFixedRate(
                () -> write(client), 0, intervalSeconds, TimeUnit.SECONDS);
        if (clients.size() % (10 * opensPerSecond) == 0 || clients.size() == count) {
          report(String.format(Locale.ROOT, "%,d clients", clients.size()), cluster);
        }
      }
      for (int second = 1; second <= seconds; second++) {
        Sleeper.seconds(1);
        if (second % 20 == 0 || second == seconds) {
          report("second " + second, cluster);
        }
      }
      scheduler.shutdown();
      while (!scheduler.isTerminated() || committed.sum() + failed.sum() < submitted.sum()) {
        Sleeper.seconds(0.1); // This wait is bounded, because every call completes by its deadline.
      }
    } finally {
      scheduler.shutdownNow();
      clients.forEach(RaftClient::close);
    }
    return checkTargets();
  }

  private void write(RaftClient<byte[], Long> client) {
    long began = System.nanoTime();
    submitted.increment();
    CompletableFuture<?> _ =
        client
            .submit(new byte[32])
            .thenAccept(outcome -> {
              latencies.recordValue(System.nanoTime() - began);
              if (outcome instanceof Outcome.Committed) {
                committed.increment();
              } else {
                if (failed.sum() == 0) {
                  System.out.println("first failure: " + outcome);
                }
                failed.increment();
              }
            });
  }

  private void report(String when, BenchCluster cluster) throws IOException {
    long connections = SystemStats.connectionsTo(cluster.nodes.addresses());
    peakConnections = Math.max(peakConnections, connections);
    Histogram times = latencies.getIntervalHistogram();
    System.out.printf(
        Locale.ROOT,
        "%s: %,d committed, %,d not; p50 %.1f ms, p99 %.1f ms; %d threads, %d connections%n",
        when,
        committed.sum(),
        failed.sum(),
        times.getValueAtPercentile(50) / 1e6,
        times.getValueAtPercentile(99) / 1e6,
        ManagementFactory.getThreadMXBean().getThreadCount(),
        connections);
  }

  private int checkTargets() {
    PerformanceTargetChecker bounds = new PerformanceTargetChecker();
    bounds.atLeast(
        "calls", submitted.doubleValue(), count * Math.floor((double) seconds / intervalSeconds));
    bounds.atMost("calls that were refused or are unknown", failed.doubleValue(), 0);
    bounds.atMost(
        "threads of this process",
        ManagementFactory.getThreadMXBean().getPeakThreadCount(),
        MAX_THREADS);
    bounds.atMost("connections of this process", (double) peakConnections, 2 * NODES);
    return bounds.exitCode();
  }
}
