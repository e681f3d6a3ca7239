package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.Report;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests logs that are larger than the heap or have more segments than the open file limit.
@Tag("long")
@Timeout(400)
@Isolated
class LongLogTest {
  private static final String FULL_LOAD = "callers=256 bytes=1024";
  // Each command is 1 KiB, so the log grows to about 100 MB.
  private static final long COMMANDS = 100_000;
  private static final int MAX_OPEN_FILES = 256;

  @Test
  void callsEndByTheirDeadlineDuringLogReplayAndSucceedAfterwards() throws Exception {
    Duration timeout = Duration.ofSeconds(3);
    try (ChaosCluster cluster =
        ChaosCluster.throttled("long-log", "-Xmx96m", "timeout=" + timeout.toMillis())) {
      long committed = fill(cluster, cluster.startAll());
      for (int node = 0; node < ChaosCluster.SIZE; node++) {
        cluster.awaitCommands(node, committed);
      }
      cluster.nodes.close();

      cluster.overrideOptions(
          // Applying takes 200,000 ns per command, so replaying the log takes 20 s.
          "apply=200000");
      long started = System.nanoTime();
      int leader = cluster.startAll();
      long elected = millisSince(started);
      long refused = 0;
      long unknown = 0;
      long longest = 0;
      long firstRead = 0;
      long firstWrite = 0;
      while (firstRead == 0 || firstWrite == 0) {
        Report write = cluster.send(leader, "propose");
        Report read = cluster.send(leader, "read");
        assertThat(write.text("role")).isEqualTo("LEADER");
        unknown += write.text("outcome").startsWith("Unknown") ? 1 : 0;
        longest = Math.max(longest, Math.max(write.number("took"), read.number("took")));
        if (isCommitted(read) && firstRead == 0) {
          firstRead = millisSince(started);
          assertThat(read.number("value"))
              .as("the first successful read sees every committed command")
              .isEqualTo(committed);
        }
        if (isCommitted(write) && firstWrite == 0) {
          firstWrite = millisSince(started);
        }
        refused += write.text("outcome").startsWith("NotCommitted") ? 1 : 0;
      }
      await().atMost(ChaosCluster.TIMEOUT).until(() -> allNodesServe(cluster));
      System.out.printf(
          "restart with %d commands: elected after %d ms, serving after %d, first "
              + "read %d, first write"
              + " %d; %d writes refused, %d unknown, the longest call took %d ms%n",
          committed,
          elected,
          cluster.report(leader).number("servingMillis"),
          firstRead,
          firstWrite,
          refused,
          unknown,
          longest);

      assertThat(unknown).as("writes admitted during replay that timed out").isLessThanOrEqualTo(8);
      assertThat(longest).isLessThan(timeout.plusSeconds(1).toMillis());
      for (int node = 0; node < ChaosCluster.SIZE; node++) {
        Report report = cluster.report(node);
        assertThat(report.number("commandsWhenServing"))
            .as("commands applied when the node first reported healthy")
            .isGreaterThanOrEqualTo(committed);
        assertThat(cluster.liveHeapBytes(node)).as("live heap bytes").isLessThan(60 << 20);
        assertThat(report.text("halted")).isEmpty();
      }
    }
  }

  @Test
  void openFileCountStaysBoundedWithManySegments() throws Exception {
    assumeThat(Files.isDirectory(Path.of("/proc/self/fd"))).isTrue();
    try (ChaosCluster cluster =
        ChaosCluster.throttled(
            "few-descriptors", "-Xmx128m", "segment=65536", "maxOpenFiles=" + MAX_OPEN_FILES)) {
      int leader = cluster.startAll();
      int lagging = (leader + 1) % ChaosCluster.SIZE;
      long atFirst = openFiles(cluster, leader);
      cluster.nodes.process(lagging).kill();
      long committed = fill(cluster, leader);
      long segments = segments(cluster, leader);
      long atLast = openFiles(cluster, leader);
      cluster.nodes.start(lagging);
      cluster.awaitCommands(lagging, committed);
      long caughtUp = openFiles(cluster, lagging);
      cluster.nodes.close();
      int again = cluster.startAll();
      for (int node = 0; node < ChaosCluster.SIZE; node++) {
        cluster.awaitCommands(node, committed);
      }
      System.out.printf(
          "%d segments; open files: %d initially, %d after the load, %d on the "
              + "caught-up follower,"
              + " %d after restart%n",
          segments, atFirst, atLast, caughtUp, openFiles(cluster, again));

      assertThat(segments).isGreaterThan(3 * MAX_OPEN_FILES);
      assertThat(atLast).isLessThan(atFirst + 60);
      assertThat(openFiles(cluster, again)).isLessThan(atFirst + 60);
      await().atMost(ChaosCluster.TIMEOUT).until(() -> acceptsWrite(cluster));
    }
  }

  /// Generates load on the leader until [#COMMANDS] are applied. Returns the actual count.
  private static long fill(ChaosCluster cluster, int first) {
    AtomicInteger loaded = new AtomicInteger(first);
    cluster.send(first, FULL_LOAD);
    await()
        .atMost(Duration.ofMinutes(5))
        .until(() -> {
          if (!cluster.report(loaded.get()).isLeader()) {
            cluster.send(loaded.get(), "rest");
            loaded.set(cluster.awaitLeader());
            cluster.send(loaded.get(), FULL_LOAD);
          }
          return cluster.report(loaded.get()).number("commands") >= COMMANDS;
        });
    int last = loaded.get();
    cluster.send(last, "rest");
    await().atMost(ChaosCluster.TIMEOUT).until(() -> cluster.report(last).number("pending") == 0);
    return cluster.report(last).number("commands");
  }

  private static boolean acceptsWrite(ChaosCluster cluster) {
    return isCommitted(cluster.send(cluster.awaitLeader(), "propose"));
  }

  private static boolean isCommitted(Report call) {
    return call.text("outcome").startsWith("Committed");
  }

  private static boolean allNodesServe(ChaosCluster cluster) {
    for (int node = 0; node < ChaosCluster.SIZE; node++) {
      if (!cluster.report(node).text("serves").equals("true")) {
        return false;
      }
    }
    return true;
  }

  private static long millisSince(long started) {
    return (System.nanoTime() - started) / 1_000_000;
  }

  private static long openFiles(ChaosCluster cluster, int node) throws IOException {
    Path open = Path.of("/proc", Long.toString(cluster.nodes.process(node).pid()), "fd");
    try (Stream<Path> all = Files.list(open)) {
      return all.count();
    }
  }

  private static long segments(ChaosCluster cluster, int node) throws IOException {
    ProcessCluster nodes = cluster.nodes;
    try (Stream<Path> all = Files.walk(nodes.data(node))) {
      return all.filter(file -> file.toString().endsWith(".log")).count();
    }
  }
}
