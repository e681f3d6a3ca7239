package io.bowline.raft.benchmarks.groups;

import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.groups.MultiGroupCluster.Measurement;
import io.bowline.raft.benchmarks.load.ClosedLoop;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.benchmarks.measure.ResourceCounts;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.benchmarks.measure.SystemStats;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Recorder;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Measures resource use and throughput with many groups on three hosts.
@Command(
    name = "groups",
    description =
        "Measures hosts with many Raft groups: idle, busy, after a change of load, with one heavily loaded "
            + "group, and after a host fails.")
public final class MultiGroupBenchmark extends Benchmark {
  private static final int BUSY = 64;
  private static final int OUTSTANDING = 1_024;
  private static final int WINDOW_SECONDS = 5;

  enum Scenario {
    IDLE,
    BUSY,
    CHANGE,
    SERIAL,
    HOT,
    DEATH
  }

  @Option(
      names = "--parts",
      split = ",",
      description = "Scenarios to run: ${COMPLETION-CANDIDATES}.",
      showDefaultValue = CommandLine.Help.Visibility.NEVER)
  List<Scenario> parts = List.of(Scenario.values());

  @Option(
      names = "--rest",
      defaultValue = "60",
      description = "Seconds to wait before measuring idle groups, and to measure them.")
  double idleSeconds;

  @Option(
      names = "--prewarm",
      defaultValue = "130",
      description = "Maximum seconds to wait for the JIT compilers before each busy workload.")
  double prewarm;

  @Option(
      names = "--jvm",
      description = "A flag for the servers; may be repeated.",
      showDefaultValue = CommandLine.Help.Visibility.NEVER)
  List<String> jvm = List.of();

  private final PerformanceTargetChecker bounds = new PerformanceTargetChecker();

  @Override
  protected int run() throws IOException {
    if (parts.contains(Scenario.IDLE)) {
      measureIdle();
    }
    if (parts.contains(Scenario.BUSY)
        || parts.contains(Scenario.SERIAL)
        || parts.contains(Scenario.HOT)) {
      measureBusy();
    }
    if (parts.contains(Scenario.CHANGE)) {
      measureLoadChange();
    }
    if (parts.contains(Scenario.DEATH)) {
      measureHostFailure();
    }
    return bounds.exitCode();
  }

  private MultiGroupCluster cluster(String name, int groups, boolean isShared, boolean isBalanced)
      throws IOException {
    return new MultiGroupCluster(directory.resolve(name), groups, isShared, isBalanced, jvm);
  }

  private void measureIdle() throws IOException {
    try (MultiGroupCluster cluster = cluster("idle", 1_000, true, true)) {
      bounds.atMost("seconds to bootstrap 1,000 groups", cluster.start(), 30);
      printStartupCounts("bootstrap", cluster);
      bounds.atMost(
          "elections and leadership transfers per group",
          (double) cluster.sum("elections") / cluster.groups,
          1.5);
      cluster.await("leaders are balanced", cluster::areLeadersBalanced);
      Sleeper.seconds(idleSeconds);
      double[] cpu = new double[MultiGroupCluster.SIZE];
      for (int number = 0; number < cpu.length; number++) {
        cpu[number] = cpuSecondsWithoutJit(cluster.nodes.process(number).pid());
      }
      Sleeper.seconds(idleSeconds);
      for (int number = 0; number < cpu.length; number++) {
        checkIdleUsage(cluster, number, cpu[number]);
      }
      stop(cluster);
      bounds.atMost("seconds to restart all groups", cluster.start(), 30);
      printStartupCounts("restart", cluster);
      bounds.atMost(
          "elections and leadership transfers per group",
          (double) cluster.sum("elections") / cluster.groups,
          1.5);
      measurePauseRecovery(cluster);
    }
  }

  private static void printStartupCounts(String operation, MultiGroupCluster cluster)
      throws IOException {
    ResourceCounts perGroup =
        ResourceCounts.of(cluster.nodes).perOperationSince(ResourceCounts.ZERO, cluster.groups);
    System.out.println(ResourceCounts.HEADER);
    System.out.println(perGroup.markdown(operation + " of a group"));
  }

  /// Pauses every host, so that all groups lose their leaders at once.
  private void measurePauseRecovery(MultiGroupCluster cluster) throws IOException {
    long elections = cluster.sum("elections");
    IntStream.range(0, MultiGroupCluster.SIZE)
        .forEach(number -> cluster.nodes.process(number).pause());
    Sleeper.seconds(3);
    IntStream.range(0, MultiGroupCluster.SIZE)
        .forEach(number -> cluster.nodes.process(number).resume());
    bounds.atMost(
        "seconds to recover after pausing all hosts for 3 s",
        cluster.await(
            "the groups have elected new leaders",
            () -> cluster.sum("elections") > elections + cluster.groups / 2 && cluster.servesAll()),
        30);
  }

  /// The JIT compilers keep working on the code of the bootstrap after the groups are idle.
  private static double cpuSecondsWithoutJit(long pid) throws IOException {
    return SystemStats.cpuSeconds(pid) - SystemStats.compilerSeconds(pid);
  }

  private void checkIdleUsage(MultiGroupCluster cluster, int number, double cpuBefore)
      throws IOException {
    long pid = cluster.nodes.process(number).pid();
    String name = cluster.nodes.name(number) + " idle, ";
    double each = cluster.groups;
    bounds.atMost(
        name + "% of a core", 100 * (cpuSecondsWithoutJit(pid) - cpuBefore) / idleSeconds, 5);
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
      bounds.atMost(name + "threads", (double) threads.count(), 32);
    }
    bounds.atMost(
        name + "KiB of disk per group",
        SystemStats.bytes(cluster.nodes.data(number).toFile()) / each / 1024,
        256);
    bounds.atMost(
        name + "KiB of heap per group",
        cluster.ask(number, "heap").number("heap") / each / 1024,
        64);
    bounds.atMost(name + "descriptors per group", SystemStats.descriptors(pid) / each, 3);
  }

  private void stop(MultiGroupCluster cluster) {
    long began = System.nanoTime();
    long closed =
        cluster.askAll("close").stream().mapToLong(report -> report.number("closed")).sum();
    cluster.nodes.close();
    bounds.atLeast("hosts that have closed all groups", (double) closed, MultiGroupCluster.SIZE);
    bounds.atMost("seconds until all have stopped", (System.nanoTime() - began) / 1e9, 30);
  }

  /// Compares 64 groups on a shared log with a single group on its own log.
  private void measureBusy() throws IOException {
    try (MultiGroupCluster many = cluster("many", BUSY, true, false);
        MultiGroupCluster one = cluster("one", 1, false, false)) {
      many.start();
      one.start();
      if (parts.contains(Scenario.BUSY)) {
        for (int bytes : List.of(32, 1024)) {
          compare(bytes + " B, 64 groups / one group", many, one, bytes, bytes == 32 ? 0.35 : 0.5);
        }
      }
      if (parts.contains(Scenario.HOT)) {
        many.warmUp(32, OUTSTANDING, prewarm);
        measureHotGroup(many);
      }
      if (parts.contains(Scenario.SERIAL)) {
        measureSerialFsync(many, one);
      }
    }
  }

  /// Compares the 30 s after commands grow from 32 B to 1 KiB with the steady rate. The new load
  /// takes branches that the JIT compilers left out, so the JVMs discard code and compile it again.
  private void measureLoadChange() throws IOException {
    try (MultiGroupCluster cluster = cluster("change", BUSY, true, false)) {
      cluster.start();
      System.out.println("warming up with 32 B");
      cluster.warmUp(32, OUTSTANDING, prewarm);
      System.out.println(ResourceCounts.HEADER);
      measureWindows(cluster, "before the change", 32, 1);
      double changed =
          measureWindows(cluster, "after the change", 1024, 30 / WINDOW_SECONDS).stream()
              .mapToDouble(Measurement::writesPerSecond)
              .average()
              .orElseThrow();
      cluster.warmUp(1024, OUTSTANDING, prewarm / 4);
      // A late compilation can still slow one window, and would flatter a mean.
      double steady = median(measureWindows(cluster, "steady", 1024, 3)).writesPerSecond();
      bounds.atLeast(
          String.format(
              Locale.ROOT,
              "30 s after a change from 32 B to 1 KiB / steady (%,.0f and %,.0f writes a second)",
              changed,
              steady),
          changed / steady,
          0.7);
    }
  }

  /// Measures an uninterrupted load, and prints a row for each window.
  private static List<Measurement> measureWindows(
      MultiGroupCluster cluster, String phase, int bytes, int count) throws IOException {
    List<Measurement> windows = cluster.measureWindows(bytes, OUTSTANDING, count, WINDOW_SECONDS);
    for (Measurement window : windows) {
      String name =
          String.format(Locale.ROOT, "%s, %d B: %,.0f/s", phase, bytes, window.writesPerSecond());
      System.out.println(window.perWrite().markdown(name));
    }
    return windows;
  }

  private void measureSerialFsync(MultiGroupCluster many, MultiGroupCluster one)
      throws IOException {
    try (MultiGroupCluster apart = cluster("apart", BUSY, false, false)) {
      apart.start();
      List.of(many, one, apart).forEach(cluster -> cluster.askAll("slow"));
      for (int bytes : List.of(32, 1024)) {
        compare(
            bytes + " B, 5 ms per fsync, 64 groups, shared log / separate logs",
            many,
            apart,
            bytes,
            8);
        compare(bytes + " B, 5 ms per fsync, 64 groups / one group", many, one, bytes, 0.7);
      }
    }
  }

  /// Checks that the first cluster's median throughput is at least `minRatio` times the second's.
  /// The two are measured alternately, five times each.
  private void compare(
      String what, MultiGroupCluster first, MultiGroupCluster second, int bytes, double minRatio)
      throws IOException {
    first.warmUp(bytes, OUTSTANDING, prewarm);
    second.warmUp(bytes, OUTSTANDING, prewarm);
    List<Measurement> firsts = new ArrayList<>();
    List<Measurement> seconds = new ArrayList<>();
    for (int window = 0; window < 5; window++) {
      firsts.add(first.measure(bytes, OUTSTANDING, 1));
      seconds.add(second.measure(bytes, OUTSTANDING, 1));
    }
    double a = median(firsts).writesPerSecond();
    double b = median(seconds).writesPerSecond();
    bounds.atLeast(
        String.format(Locale.ROOT, "%s (%,.0f and %,.0f writes a second)", what, a, b),
        a / b,
        minRatio);
    System.out.println(ResourceCounts.HEADER);
    System.out.println(median(firsts).perWrite().markdown(first.description));
    System.out.println(median(seconds).perWrite().markdown(second.description));
  }

  private static Measurement median(List<Measurement> windows) {
    return windows.stream()
        .sorted(Comparator.comparingDouble(Measurement::writesPerSecond))
        .toList()
        .get(windows.size() / 2);
  }

  private void measureHotGroup(MultiGroupCluster cluster) {
    long elections = cluster.sum("elections");
    p99WithHotGroup(
        cluster, (int) (prewarm / 5), new LongAdder()); // Warm up the code paths of this workload.
    p99OfOthers(cluster, 3);
    double quiet = p99OfOthers(cluster, 10);
    LongAdder written = new LongAdder();
    double beside = p99WithHotGroup(cluster, 10, written);
    long rate = written.sum() / 10;
    bounds.atMost(
        String.format(
            Locale.ROOT,
            "p99 of 63 groups with / without a hot group at %,d writes/s (%.1f and " + "%.1f ms)",
            rate,
            beside,
            quiet),
        beside / quiet,
        3);
    bounds.atMost(
        "elections during the hot-group test", (double) (cluster.sum("elections") - elections), 0);
  }

  private static double p99WithHotGroup(MultiGroupCluster cluster, int seconds, LongAdder written) {
    ClosedLoop hot = new ClosedLoop(cluster.client(0), 32);
    hot.start(OUTSTANDING);
    p99OfOthers(cluster, 3);
    long before = hot.committed.sum();
    double p99 = p99OfOthers(cluster, seconds);
    written.add(hot.committed.sum() - before);
    hot.drain(30);
    return p99;
  }

  /// Sends about 500 writes per second, spread over all groups except the one that the benchmark
  /// loads heavily, and returns their p99 latency in milliseconds.
  private static double p99OfOthers(MultiGroupCluster cluster, int seconds) {
    Recorder latency = new Recorder(3);
    List<CompletableFuture<?>> calls = new ArrayList<>();
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    for (int call = 0; System.nanoTime() < end; call++) {
      long began = System.nanoTime();
      calls.add(
          cluster
              .client(1 + call % (BUSY - 1))
              .submit(new byte[32])
              .thenRun(() -> latency.recordValue(System.nanoTime() - began)));
      Sleeper.seconds(0.002);
    }
    calls.forEach(CompletableFuture::join);
    return latency.getIntervalHistogram().getValueAtPercentile(99) / 1e6;
  }

  private void measureHostFailure() throws IOException {
    try (MultiGroupCluster cluster = cluster("death", 300, true, true)) {
      cluster.start();
      for (long end = System.nanoTime() + (long) (prewarm * 0.15e9); System.nanoTime() < end; ) {
        cluster.writeToAll();
      }
      cluster.await("leaders are balanced", cluster::areLeadersBalanced);
      Sleeper.seconds(3); // Wait until the idle groups quiesce (stop their timers).
      bounds.atLeast(
          "groups that the host leads", (double) cluster.ask(0, "status").number("leading"), 100);
      long began = System.nanoTime();
      cluster.nodes.process(0).kill();
      bounds.atMost("writes that fail", (double) cluster.writeToAll(), 0);
      bounds.atMost(
          "seconds from the kill until every group has committed a write",
          (System.nanoTime() - began) / 1e9,
          2);
      cluster.await("leaders are balanced", cluster::areLeadersBalanced);
      bounds.atMost("seconds until leaders are balanced", (System.nanoTime() - began) / 1e9, 60);
      cluster.nodes.start(0);
      bounds.atMost(
          "seconds from the restart until leaders are balanced",
          cluster.await(
              "the restarted host leads its share of groups",
              () -> cluster.areLeadersBalanced() && cluster.ask(0, "status").number("leading") > 0),
          60);
    }
  }
}
