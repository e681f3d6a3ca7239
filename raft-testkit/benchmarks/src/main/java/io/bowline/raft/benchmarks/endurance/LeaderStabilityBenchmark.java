package io.bowline.raft.benchmarks.endurance;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.cluster.ServerOptions;
import io.bowline.raft.benchmarks.load.ClosedLoop;
import io.bowline.raft.benchmarks.measure.Cell;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.benchmarks.measure.StallHistory;
import io.bowline.raft.benchmarks.measure.StallMonitor;
import io.bowline.raft.benchmarks.measure.SystemStats;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Checks that load alone causes no election: every term change must coincide with a JVM, disk or
 * CPU stall.
 */
@Command(
    name = "terms",
    description =
        "Writes at full speed for minutes, and looks for a JVM, disk or CPU stall that "
            + "explains each election.")
public final class LeaderStabilityBenchmark extends Benchmark {
  private static final String SAFEPOINTS = ".safepoints";

  /** How far before a term change to look for the stall that caused it: two election timeouts. */
  private static final long CAUSE_MILLIS = 2_000;

  /**
   * How long to wait after a term change before searching the logs for a stall that caused it. A
   * stall is logged only when it ends, which may be long after the election.
   */
  private static final long ANALYSIS_DELAY_MILLIS = 15_000;

  private static final long ROW_MILLIS = 60_000;
  private static final double DRAIN_SECONDS = 30;

  @Option(names = "--minutes", defaultValue = "30", description = "Duration of the load.")
  double minutes;

  @Option(names = "--payload", defaultValue = "32", description = "Command size in bytes.")
  int payloadBytes;

  @Option(
      names = "--outstanding",
      defaultValue = "1024",
      description = "Number of concurrent commands.")
  int outstanding;

  @Mixin ServerOptions servers = new ServerOptions();

  /** A term change that occurred between two times, in epoch milliseconds. */
  private record Change(long oldTerm, long newTerm, long afterMillis, long beforeMillis) {}

  private final Deque<Change> pendingChanges = new ArrayDeque<>();
  private final List<StallHistory.Stall> steal = new ArrayList<>();
  private int changes;
  private int unexplained;

  @Override
  protected int run() throws IOException {
    PerformanceTargetChecker bounds = new PerformanceTargetChecker();
    try (BenchCluster cluster =
        servers.start(
            directory,
            3,
            StallMonitor.FLAG,
            StallHistory.safepointFlag(BenchCluster.NODE_PATH_PLACEHOLDER + SAFEPOINTS),
            "-Dbowline.log=INFO")) {
      ClosedLoop loop = new ClosedLoop(cluster.client, Cell.Op.WRITE, payloadBytes);
      long begin = System.currentTimeMillis();
      loop.start(outstanding);
      watch(cluster, loop);
      bounds.check(loop.drain(DRAIN_SECONDS), "all calls have ended");
      explainChanges(cluster, Long.MAX_VALUE);
      System.out.printf(
          Locale.ROOT,
          "%,d committed, %,d refused, %,d unknown; %d changes of term; in all that time: %s%n",
          loop.committed.sum(),
          loop.notCommitted.sum(),
          loop.unknown.sum(),
          changes,
          readStalls(cluster).between(begin, Long.MAX_VALUE));
      bounds.check(loop.committed.sum() > 0, "writes were committed");
      bounds.check(
          IntStream.range(0, 3).allMatch(node -> cluster.nodes.report(node).isPresent()),
          "all servers still answer");
    }
    bounds.atMost("unexplained term changes", unexplained, 0);
    return bounds.exitCode();
  }

  private void watch(BenchCluster cluster, ClosedLoop loop) throws IOException {
    long begin = System.currentTimeMillis();
    long polledAt = begin;
    long term = cluster.term();
    long stolen = SystemStats.stolenMillis();
    long row = begin;
    long committed = 0;
    while (polledAt - begin < minutes * 60_000) {
      Sleeper.seconds(1);
      long previousPoll = polledAt;
      polledAt = System.currentTimeMillis();
      long newTerm = cluster.term();
      long now = System.currentTimeMillis();
      if (newTerm > term) {
        pendingChanges.add(new Change(term, newTerm, previousPoll, now));
        term = newTerm;
      }
      long stolenBefore = stolen;
      stolen = SystemStats.stolenMillis();
      steal.add(new StallHistory.Stall(StallHistory.Kind.STEAL, now, stolen - stolenBefore));
      explainChanges(cluster, now - ANALYSIS_DELAY_MILLIS);
      if (now - row >= ROW_MILLIS) {
        long sum = loop.committed.sum();
        System.out.printf(
            Locale.ROOT,
            "minute %d: %,d writes/s, term %d, %,d MiB on disk; %s%n",
            (now - begin) / 60_000,
            (sum - committed) * 1000 / (now - row),
            term,
            SystemStats.bytes(directory.toFile()) >> 20,
            readStalls(cluster).between(row, now));
        row = now;
        committed = sum;
      }
    }
  }

  /** Looks for the cause of each pending term change seen before the given time. */
  private void explainChanges(BenchCluster cluster, long beforeMillis) throws IOException {
    while (!pendingChanges.isEmpty() && pendingChanges.getFirst().beforeMillis() < beforeMillis) {
      Change change = pendingChanges.removeFirst();
      StallHistory near =
          readStalls(cluster).between(change.afterMillis() - CAUSE_MILLIS, change.beforeMillis());
      changes++;
      unexplained += near.causes().isEmpty() ? 1 : 0;
      System.out.printf(
          "term %d to %d before %s: %s; %s%n",
          change.oldTerm(),
          change.newTerm(),
          Instant.ofEpochMilli(change.beforeMillis()),
          near.causes().isEmpty() ? "UNEXPLAINED" : "explained by " + near.causes(),
          near);
    }
  }

  private StallHistory readStalls(BenchCluster cluster) throws IOException {
    List<StallHistory.Stall> all = new ArrayList<>(steal);
    for (int node = 0; node < cluster.nodes.size(); node++) {
      for (Path file :
          List.of(cluster.nodes.log(node), Path.of(cluster.nodes.data(node) + SAFEPOINTS))) {
        try (Stream<String> lines = Files.lines(file)) {
          all.addAll(StallHistory.read(lines));
        }
      }
    }
    return new StallHistory(all);
  }
}
