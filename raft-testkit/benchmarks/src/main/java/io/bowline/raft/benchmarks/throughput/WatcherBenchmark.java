package io.bowline.raft.benchmarks.throughput;

import static io.bowline.raft.benchmarks.cluster.LastKeyRegister.IS_LAST;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.cluster.BenchNode;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.cluster.ServerOptions;
import io.bowline.raft.benchmarks.measure.MemoryStats;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// Measures what idle watchers cost, and how soon a watcher learns of a write.
@Command(
    name = "watchers",
    description = "Measures the heap and write throughput with idle watchers, and a watch's delay.")
public final class WatcherBenchmark extends Benchmark {
  private static final int MAX_WATCHERS = 16_000;
  private static final double MAX_BYTES_PER_WATCHER = 1_024;
  private static final double MIN_THROUGHPUT_RATIO = 0.9;
  private static final double MAX_DELAY_RATIO = 2;
  private static final int OUTSTANDING_WRITES = 1_024;
  private static final Duration WAIT = Duration.ofMinutes(5);

  @Option(names = "--watchers", defaultValue = "10000", description = "Number of idle watchers.")
  int watchers;

  @Option(names = "--samples", defaultValue = "1000", description = "Delays to measure.")
  int samples;

  @Mixin AlternatingRounds rounds = new AlternatingRounds();

  @Mixin ServerOptions servers = new ServerOptions();

  @Override
  protected int run() throws IOException, InterruptedException {
    if (watchers < 1 || watchers > MAX_WATCHERS || rounds.count < 1 || samples < 1) {
      throw new ParameterException(
          spec.commandLine(),
          "--watchers must be 1 to " + MAX_WATCHERS + ", and --rounds and --samples at least 1");
    }
    PerformanceTargetChecker bounds = new PerformanceTargetChecker();
    try (BenchCluster cluster =
            servers.start(
                directory,
                3,
                BenchNode.WATCHES_FLAG,
                MemoryStats.TRACK_DIRECT,
                "-XX:MaxHeapFreeRatio=100");
        GrpcClientTransport transport = cluster.transport()) {
      cluster.client.submitAndWait(new byte[1]).orElseThrow();
      long term = cluster.term();
      double heap = heapPerWatcher(cluster, transport);
      double throughput = throughputRatio(cluster, transport);
      double delay = delayRatio(cluster, transport);
      bounds.atMost("changes of term", (double) (cluster.term() - term), 0);
      bounds.atMost("server heap per watcher, bytes", heap, MAX_BYTES_PER_WATCHER);
      bounds.atLeast("writes/s with watchers / without", throughput, MIN_THROUGHPUT_RATIO);
      bounds.atMost("p50 delay of a watch / linearizable read", delay, MAX_DELAY_RATIO);
    }
    return bounds.exitCode();
  }

  private static String key(int number, String suffix) {
    return String.format(Locale.ROOT, "services/%05d/%s", number, suffix);
  }

  /// A client whose watches are all registered, each with its own topic.
  private final class IdleWatchers implements AutoCloseable {
    final RaftClient<byte[], Long> client;
    private final List<CompletableFuture<Outcome<Long>>> watches = new ArrayList<>();

    IdleWatchers(BenchCluster cluster, GrpcClientTransport transport) throws InterruptedException {
      client = cluster.clientBuilder().transport(transport).open();
      awaitEarlierReads();
      long before = client.stats().attempts();
      for (int number = 0; number < watchers; number++) {
        watches.add(client.await(IS_LAST, key(number, "idle"), WAIT));
      }
      // Count only the watches' reads, which the client sends a few hundred at a time.
      while (client.stats().attempts() - before < watchers) {
        awaitEarlierReads();
        requireIdle();
        before++;
      }
      awaitEarlierReads();
    }

    /// A node answers linearizable reads in order.
    void awaitEarlierReads() throws InterruptedException {
      client.readAndWait(IS_LAST, "").orElseThrow();
    }

    private void requireIdle() {
      for (CompletableFuture<Outcome<Long>> watch : watches) {
        if (watch.isDone()) {
          throw new IllegalStateException("an idle watch ended with " + watch.join());
        }
      }
    }

    @Override
    public void close() {
      requireIdle();
      client.close();
      Sleeper.seconds(0.1); // the leader drops the registrations when the connection has closed
    }
  }

  private double heapPerWatcher(BenchCluster cluster, GrpcClientTransport transport)
      throws IOException, InterruptedException {
    System.out.printf(Locale.ROOT, "registering %,d watchers%n", watchers);
    int leader = cluster.leader();
    long without = cluster.ask(leader, "memory").number("live");
    IdleWatchers idle = new IdleWatchers(cluster, transport);
    long with = cluster.ask(leader, "memory").number("live");
    idle.close();
    return (double) (with - without) / watchers;
  }

  private double throughputRatio(BenchCluster cluster, GrpcClientTransport transport)
      throws IOException, InterruptedException {
    // These keys are as long as the topics, so each signal needs a lookup.
    List<byte[]> keys =
        IntStream.range(0, watchers).mapToObj(i -> key(i, "load").getBytes(UTF_8)).toList();
    MeasurementSeries.Call write =
        () -> cluster.client.submit(keys.get(ThreadLocalRandom.current().nextInt(watchers)));
    MeasurementSeries without =
        new MeasurementSeries("write, no watchers", OUTSTANDING_WRITES, List.of(write));
    MeasurementSeries with =
        new MeasurementSeries("write, idle watchers", OUTSTANDING_WRITES, List.of(write));
    // Neither here nor in the servers may a full collection shrink the heap for the next window.
    ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
        .setVMOption("MaxHeapFreeRatio", "100");
    int leader = cluster.leader();
    rounds.run(
        cluster,
        List.of(without, with),
        (series, seconds) -> {
          try (IdleWatchers _ = series == with ? new IdleWatchers(cluster, transport) : null) {
            // Watchers that have been idle for long are in the old generation. These are new, so
            // every young collection of the window would copy them, in the leader and the client.
            cluster.ask(leader, "memory");
            System.gc();
            series.measure(cluster, seconds);
          }
        });
    return with.ratioTo(without, MeasurementSeries.Window::perSecond);
  }

  /// One client writes, and another watches and reads. The first half of the samples warm up.
  private double delayRatio(BenchCluster cluster, GrpcClientTransport transport)
      throws InterruptedException {
    List<Long> delays = new ArrayList<>();
    List<Long> reads = new ArrayList<>();
    try (IdleWatchers idle = new IdleWatchers(cluster, transport)) {
      for (int sample = 0; sample < 2 * samples; sample++) {
        String key = key(sample, "awaited");
        CompletableFuture<Long> woken = endNanos(idle.client.await(IS_LAST, key, WAIT));
        idle.awaitEarlierReads();
        long acknowledged = endNanos(cluster.client.submit(key.getBytes(UTF_8))).join();
        delays.add(woken.join() - acknowledged);
        long began = System.nanoTime();
        reads.add(endNanos(idle.client.read(IS_LAST, key)).join() - began);
      }
    }
    double delay = PerformanceTargetChecker.median(delays.subList(samples, 2 * samples));
    double read = PerformanceTargetChecker.median(reads.subList(samples, 2 * samples));
    System.out.printf(
        Locale.ROOT,
        "p50 from acknowledgement to watcher: %.3f ms; linearizable read: %.3f ms%n",
        delay / 1e6,
        read / 1e6);
    return delay / read;
  }

  private static CompletableFuture<Long> endNanos(CompletableFuture<Outcome<Long>> call) {
    return call.thenApply(outcome -> {
      outcome.orElseThrow();
      return System.nanoTime();
    });
  }
}
