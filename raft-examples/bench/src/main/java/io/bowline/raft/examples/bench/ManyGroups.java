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

/**
 * The cost and the speed of many groups on three hosts; docs/guide/multi-group.md has its figures.
 */
@Command(
    name = "groups",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description = "Many groups: at rest, busy, beside a hot one, and when a host dies.")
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

  @Option(names = "--directory", defaultValue = "target/groups", description = "Data and logs.")
  Path directory = Path.of("target", "groups");

  @Option(
      names = "--parts",
      split = ",",
      description = "Of ${COMPLETION-CANDIDATES}.",
      showDefaultValue = CommandLine.Help.Visibility.NEVER)
  List<Part> parts = List.of(Part.values());

  @Option(
      names = "--rest",
      defaultValue = "60",
      description = "Seconds before idle groups are measured, and for which they are.")
  double rest;

  @Option(
      names = "--prewarm",
      defaultValue = "130",
      description = "Seconds of each busy cluster: on two cores the compilers need so long.")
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
      bounds.atMost("seconds until 1,000 groups are founded and serve", cluster.start(), 30);
      bounds.atMost(
          "elections and hand-overs for each group",
          (double) cluster.sum("elections") / cluster.groups,
          1.5);
      cluster.await("the leaders are even", cluster::isEven);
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
      bounds.atMost("seconds until all serve again", cluster.start(), 30);
      bounds.atMost(
          "elections and hand-overs for each group",
          (double) cluster.sum("elections") / cluster.groups,
          1.5);
      standStill(cluster);
    }
  }

  /** All groups lose their leaders at once. */
  private void standStill(GroupsCluster cluster) throws IOException {
    long elections = cluster.sum("elections");
    IntStream.range(0, GroupsCluster.SIZE).forEach(number -> cluster.nodes.process(number).pause());
    Wait.seconds(3);
    IntStream.range(0, GroupsCluster.SIZE)
        .forEach(number -> cluster.nodes.process(number).resume());
    bounds.atMost(
        "seconds until all serve after all hosts have stood still for 3 s",
        cluster.await(
            "they have elected again",
            () -> cluster.sum("elections") > elections + cluster.groups / 2 && cluster.servesAll()),
        30);
  }

  private void costs(GroupsCluster cluster, int number, double cpuBefore) throws IOException {
    long pid = cluster.nodes.process(number).pid();
    String name = cluster.nodes.name(number) + " at rest, ";
    double each = cluster.groups;
    bounds.atMost(name + "% of a core", 100 * (Machine.cpuSeconds(pid) - cpuBefore) / rest, 5);
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
      bounds.atMost(name + "threads", (double) threads.count(), 32);
    }
    bounds.atMost(
        name + "KiB of disk a group",
        Machine.bytes(cluster.nodes.data(number).toFile()) / each / 1024,
        256);
    bounds.atMost(
        name + "KiB of heap a group", cluster.ask(number, "heap").number("heap") / each / 1024, 64);
    bounds.atMost(name + "descriptors a group", Machine.descriptors(pid) / each, 3);
  }

  private void stop(GroupsCluster cluster) {
    long began = System.nanoTime();
    long closed =
        cluster.askAll("close").stream().mapToLong(report -> report.number("closed")).sum();
    cluster.nodes.close();
    bounds.atLeast("hosts that have closed all groups", (double) closed, GroupsCluster.SIZE);
    bounds.atMost("seconds until all have stopped", (System.nanoTime() - began) / 1e9, 30);
  }

  /** One group has a directory of its own, as it would. */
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
          compare(bytes + " B, 64 groups by one", many, one, bytes, 1);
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
            bytes + " B, 5 ms a force, 64 groups by 64 with a force each", many, apart, bytes, 8);
        compare(bytes + " B, 5 ms a force, 64 groups by one", many, one, bytes, 0.7);
      }
    }
  }

  /** In turn; the median of five windows each. */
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
        cluster, (int) (prewarm / 5), new LongAdder()); // other branches, compiled anew
    p99OfOthers(cluster, 3);
    double quiet = p99OfOthers(cluster, 10);
    LongAdder written = new LongAdder();
    double beside = p99BesideAHotOne(cluster, 10, written);
    long rate = written.sum() / 10;
    bounds.atMost(
        String.format(
            Locale.ROOT,
            "p99 of 63 groups beside one with %,d writes a second, by their quiet one (%.1f and %.1f ms)",
            rate,
            beside,
            quiet),
        beside / quiet,
        3);
    bounds.atMost("elections meanwhile", (double) (cluster.sum("elections") - elections), 0);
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

  /** In ms, of about 500 writes a second, to one group after the other. */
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
      cluster.await("the leaders are even", cluster::isEven);
      Wait.seconds(3); // they rest
      bounds.atLeast(
          "groups that the host leads", (double) cluster.ask(0, "status").number("leading"), 100);
      long began = System.nanoTime();
      cluster.nodes.process(0).kill();
      bounds.atMost("writes that fail", (double) cluster.writeToAll(), 0);
      bounds.atMost(
          "seconds from its death until each group has taken a write",
          (System.nanoTime() - began) / 1e9,
          2);
      cluster.await("the leaders are even", cluster::isEven);
      bounds.atMost("seconds until the leaders are even", (System.nanoTime() - began) / 1e9, 60);
      cluster.nodes.start(0);
      bounds.atMost(
          "seconds from its return until they are even again",
          cluster.await(
              "it leads again",
              () -> cluster.isEven() && cluster.ask(0, "status").number("leading") > 0),
          60);
    }
  }
}
