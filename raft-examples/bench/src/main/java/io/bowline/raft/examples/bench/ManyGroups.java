package io.bowline.raft.examples.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Recorder;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures resource use and throughput with many groups on three hosts. */
@Command(
    name = "groups",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description = "Measures many groups: idle, busy, next to a hot group, and after a host fails.")
final class ManyGroups implements Callable<Integer> {
  private static final int BUSY = 64;
  private static final int OUTSTANDING = 1_024;

  enum Part {
    IDLE,
    BUSY,
    SERIAL,
    HOT,
    DEATH
  }

  @Option(
      names = "--directory",
      defaultValue = "target/groups",
      description = "Directory for data and logs.")
  Path directory = Path.of("target", "groups");

  @Option(
      names = "--parts",
      split = ",",
      description = "Scenarios to run: ${COMPLETION-CANDIDATES}.",
      showDefaultValue = CommandLine.Help.Visibility.NEVER)
  List<Part> parts = List.of(Part.values());

  @Option(
      names = "--rest",
      defaultValue = "60",
      description = "Seconds to wait before measuring idle groups, and to measure them.")
  double rest;

  @Option(
      names = "--prewarm",
      defaultValue = "130",
      description = "Warm-up seconds for each busy cluster. The default suits two cores.")
  double prewarm;

  @Option(
      names = "--jvm",
      description = "A flag for the servers; may be repeated.",
      showDefaultValue = CommandLine.Help.Visibility.NEVER)
  List<String> jvm = List.of();

  private final Bounds bounds = new Bounds();

  @Override
  public Integer call() throws IOException {
    if (parts.contains(Part.IDLE)) {
      idle();
    }
    if (parts.contains(Part.BUSY) || parts.contains(Part.SERIAL) || parts.contains(Part.HOT)) {
      busy();
    }
    if (parts.contains(Part.DEATH)) {
      death();
    }
    return bounds.exitCode();
  }

  private GroupsCluster cluster(String name, int groups, boolean isShared, boolean isBalanced)
      throws IOException {
    return new GroupsCluster(directory.resolve(name), groups, isShared, isBalanced, jvm);
  }

  private void idle() throws IOException {
    try (GroupsCluster cluster = cluster("idle", 1_000, true, true)) {
      bounds.atMost("seconds to bootstrap 1,000 groups", cluster.start(), 30);
      bounds.atMost(
          "elections and leadership transfers per group",
          (double) cluster.sum("elections") / cluster.groups,
          1.5);
      cluster.await("leaders are balanced", cluster::isEven);
      Wait.seconds(rest);
      double[] cpu = new double[GroupsCluster.SIZE];
      for (int number = 0; number < cpu.length; number++) {
        cpu[number] = Machine.cpuSeconds(cluster.nodes.process(number).pid());
      }
      Wait.seconds(rest);
      for (int number = 0; number < cpu.length; number++) {
        costs(cluster, number, cpu[number]);
      }
      stop(cluster);
      bounds.atMost("seconds to restart all groups", cluster.start(), 30);
      bounds.atMost(
          "elections and leadership transfers per group",
          (double) cluster.sum("elections") / cluster.groups,
          1.5);
      standStill(cluster);
    }
  }

  /** Pauses every host, so that all groups lose their leaders at once. */
  private void standStill(GroupsCluster cluster) throws IOException {
    long elections = cluster.sum("elections");
    IntStream.range(0, GroupsCluster.SIZE).forEach(number -> cluster.nodes.process(number).pause());
    Wait.seconds(3);
    IntStream.range(0, GroupsCluster.SIZE)
        .forEach(number -> cluster.nodes.process(number).resume());
    bounds.atMost(
        "seconds to recover after pausing all hosts for 3 s",
        cluster.await(
            "the groups have elected new leaders",
            () -> cluster.sum("elections") > elections + cluster.groups / 2 && cluster.servesAll()),
        30);
  }

  private void costs(GroupsCluster cluster, int number, double cpuBefore) throws IOException {
    long pid = cluster.nodes.process(number).pid();
    String name = cluster.nodes.name(number) + " idle, ";
    double each = cluster.groups;
    bounds.atMost(name + "% of a core", 100 * (Machine.cpuSeconds(pid) - cpuBefore) / rest, 5);
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
      bounds.atMost(name + "threads", (double) threads.count(), 32);
    }
    bounds.atMost(
        name + "KiB of disk per group",
        Machine.bytes(cluster.nodes.data(number).toFile()) / each / 1024,
        256);
    bounds.atMost(
        name + "KiB of heap per group",
        cluster.ask(number, "heap").number("heap") / each / 1024,
        64);
    bounds.atMost(name + "descriptors per group", Machine.descriptors(pid) / each, 3);
  }

  private void stop(GroupsCluster cluster) {
    long began = System.nanoTime();
    long closed =
        cluster.askAll("close").stream().mapToLong(report -> report.number("closed")).sum();
    cluster.nodes.close();
    bounds.atLeast("hosts that have closed all groups", (double) closed, GroupsCluster.SIZE);
    bounds.atMost("seconds until all have stopped", (System.nanoTime() - began) / 1e9, 30);
  }

  /** Compares 64 groups on a shared log with a single group on its own log. */
  private void busy() throws IOException {
    try (GroupsCluster many = cluster("many", BUSY, true, false);
        GroupsCluster one = cluster("one", 1, false, false)) {
      for (GroupsCluster cluster : List.of(many, one)) {
        cluster.start();
        cluster.rate(cluster.groups, 32, OUTSTANDING, 0.6 * prewarm);
        cluster.rate(cluster.groups, 1024, OUTSTANDING, 0.2 * prewarm);
      }
      if (parts.contains(Part.BUSY)) {
        for (int bytes : List.of(32, 1024)) {
          compare(bytes + " B, 64 groups / one group", many, one, bytes, 1);
        }
      }
      if (parts.contains(Part.HOT)) {
        hot(many);
      }
      if (parts.contains(Part.SERIAL)) {
        serial(many, one);
      }
    }
  }

  private void serial(GroupsCluster many, GroupsCluster one) throws IOException {
    try (GroupsCluster apart = cluster("apart", BUSY, false, false)) {
      apart.start();
      apart.rate(BUSY, 32, OUTSTANDING, prewarm / 10);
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

  /** Checks the ratio of two clusters' median throughput over five alternating windows. */
  private void compare(
      String what, GroupsCluster first, GroupsCluster second, int bytes, double least)
      throws IOException {
    List<Double> firsts = new ArrayList<>();
    List<Double> seconds = new ArrayList<>();
    for (int window = 0; window < 5; window++) {
      firsts.add(first.rate(first.groups, bytes, OUTSTANDING, 1));
      seconds.add(second.rate(second.groups, bytes, OUTSTANDING, 1));
    }
    double a = Bounds.median(firsts);
    double b = Bounds.median(seconds);
    bounds.atLeast(
        String.format(Locale.ROOT, "%s (%,.0f and %,.0f writes a second)", what, a, b),
        a / b,
        least);
  }

  private void hot(GroupsCluster cluster) {
    long elections = cluster.sum("elections");
    p99BesideAHotOne(
        cluster, (int) (prewarm / 5), new LongAdder()); // Warm up the code paths of this workload.
    p99OfOthers(cluster, 3);
    double quiet = p99OfOthers(cluster, 10);
    LongAdder written = new LongAdder();
    double beside = p99BesideAHotOne(cluster, 10, written);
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

  private static double p99BesideAHotOne(GroupsCluster cluster, int seconds, LongAdder written) {
    ClosedLoop hot = new ClosedLoop(cluster.client(0), Cell.Op.WRITE, 32);
    hot.start(OUTSTANDING);
    p99OfOthers(cluster, 3);
    long before = hot.committed.sum();
    double p99 = p99OfOthers(cluster, seconds);
    written.add(hot.committed.sum() - before);
    hot.drain(30);
    return p99;
  }

  /**
   * Returns the p99 latency in milliseconds of about 500 writes per second, sent round-robin to all
   * but the hot group.
   */
  private static double p99OfOthers(GroupsCluster cluster, int seconds) {
    Recorder latency = new Recorder(3);
    List<CompletableFuture<?>> calls = new ArrayList<>();
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    for (int turn = 0; System.nanoTime() < end; turn++) {
      long began = System.nanoTime();
      calls.add(
          cluster
              .client(1 + turn % (BUSY - 1))
              .submit(new byte[32])
              .thenRun(() -> latency.recordValue(System.nanoTime() - began)));
      Wait.seconds(0.002);
    }
    calls.forEach(CompletableFuture::join);
    return latency.getIntervalHistogram().getValueAtPercentile(99) / 1e6;
  }

  private void death() throws IOException {
    try (GroupsCluster cluster = cluster("death", 300, true, true)) {
      cluster.start();
      for (long end = System.nanoTime() + (long) (prewarm * 0.15e9); System.nanoTime() < end; ) {
        cluster.writeToAll();
      }
      cluster.await("leaders are balanced", cluster::isEven);
      Wait.seconds(3); // Let the groups quiesce.
      bounds.atLeast(
          "groups that the host leads", (double) cluster.ask(0, "status").number("leading"), 100);
      long began = System.nanoTime();
      cluster.nodes.process(0).kill();
      bounds.atMost("writes that fail", (double) cluster.writeToAll(), 0);
      bounds.atMost(
          "seconds from the kill until every group has committed a write",
          (System.nanoTime() - began) / 1e9,
          2);
      cluster.await("leaders are balanced", cluster::isEven);
      bounds.atMost("seconds until leaders are balanced", (System.nanoTime() - began) / 1e9, 60);
      cluster.nodes.start(0);
      bounds.atMost(
          "seconds from the restart until leaders are balanced",
          cluster.await(
              "the restarted host leads its share of groups",
              () -> cluster.isEven() && cluster.ask(0, "status").number("leading") > 0),
          60);
    }
  }
}
