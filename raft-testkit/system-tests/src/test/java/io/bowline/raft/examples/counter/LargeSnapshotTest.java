package io.bowline.raft.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Takes, sends and installs a snapshot that is eight times the size of a node's heap. */
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class LargeSnapshotTest {
  private static final long STATE = 2L << 30;
  private static final long FREE = 20L << 30; // two snapshots per node, plus temporary files
  private static final long MOST_RESIDENT = 600L << 20;
  private static final Duration WARM_UP = Duration.ofSeconds(30);
  private static final Duration QUIET = Duration.ofSeconds(30);
  private static final Duration PATIENCE = Duration.ofMinutes(8);

  /** Entries that the stopped follower misses; enough to fill several log segments. */
  private static final long MISSED = 10_000;

  private static final List<String> OPTIONS =
      List.of(
          "-Xmx256m",
          "-XX:MaxDirectMemorySize=128m",
          "padding=" + STATE,
          "snapshots=" + (1L << 30)); // high enough to prevent automatic snapshots

  private static long snapshot(ChaosCluster cluster, int node) {
    return cluster.nodes.report(node).map(report -> report.number("snapshot")).orElse(0L);
  }

  /** Takes a snapshot on each node in turn and waits for it to complete. */
  private static void take(ChaosCluster cluster, int... nodes) {
    for (int node : nodes) {
      long before = snapshot(cluster, node);
      cluster.ask(node, "snapshot");
      await().atMost(PATIENCE).until(() -> snapshot(cluster, node) > before);
    }
  }

  private static void awaitWritten(ChaosCluster cluster, int node, long more) {
    long before = cluster.ask(node, "status").number("applied");
    await()
        .atMost(PATIENCE)
        .until(() -> cluster.ask(node, "status").number("applied") > before + more);
  }

  /** Returns the peak resident set size of the node's process, in bytes. */
  private static long mostResident(ChaosCluster cluster, int node) {
    Path status = Path.of("/proc/" + cluster.nodes.process(node).pid() + "/status");
    try (Stream<String> lines = Files.lines(status)) {
      return lines
          .filter(line -> line.startsWith("VmHWM:"))
          .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
          .findFirst()
          .orElseThrow();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void stateThatFitsIntoNoMemoryIsTakenSentAndInstalledWhileWritesGoOn() throws Exception {
    assumeThat(Path.of("target").toAbsolutePath().getRoot().toFile().getUsableSpace())
        .as("free bytes on the disk")
        .isGreaterThan(FREE);
    ProxyNetwork network = new ProxyNetwork(ChaosCluster.SIZE);
    try (ChaosCluster cluster =
        new ChaosCluster("large-snapshot", "real", network, node -> OPTIONS)) {
      cluster.nodes.startAll();
      cluster.awaitWhole();
      try (PacedWrites writes = new PacedWrites(network.addresses(), 1, 2)) {
        TrialCluster.rest(WARM_UP);
        long quiet = System.nanoTime();
        TrialCluster.rest(QUIET);
        Duration before = writes.p99Since(quiet);

        int leader = cluster.awaitLeader();
        int away = cluster.followerBut(leader);
        int other = ChaosCluster.SIZE - leader - away;
        cluster.nodes.process(away).kill();
        awaitWritten(cluster, leader, MISSED); // so that the follower needs a snapshot
        long taking = System.nanoTime();
        cluster.ask(other, "clear");
        take(cluster, leader, other);
        Duration taken = writes.p99Since(taking);
        take(cluster, leader, other); // the log is compacted only up to the previous snapshot
        System.out.printf(
            "two snapshots on each of two nodes took %d s; write p99 %.1f ms, "
                + "baseline %.1f ms%n",
            Duration.ofNanos(System.nanoTime() - taking).toSeconds(),
            millis(taken),
            millis(before));

        long sending = System.nanoTime();
        cluster.nodes.start(away);
        await().atMost(PATIENCE).until(() -> snapshot(cluster, away) > 0);
        Duration sent = writes.p99Since(sending);
        long gap = cluster.ask(other, "status").number("gap");
        System.out.printf(
            "sent and installed in %d s; p99 of writes %.1f ms; longest time without a heartbeat"
                + " %d ms%n",
            Duration.ofNanos(System.nanoTime() - sending).toSeconds(), millis(sent), gap);
        assertThat(writes.failedSince(taking)).isZero();
        assertThat(List.of(taken, sent))
            .as("write p99 (baseline %s)", before)
            .allMatch(p99 -> p99.compareTo(before.multipliedBy(2)) <= 0);
      }
      cluster.awaitWhole();
      List<Long> resident =
          IntStream.range(0, ChaosCluster.SIZE)
              .mapToObj(node -> mostResident(cluster, node))
              .toList();
      System.out.println("peak resident bytes by node: " + resident);
      assertThat(resident).allMatch(bytes -> bytes <= MOST_RESIDENT);
    }
  }

  private static double millis(Duration duration) {
    return duration.toNanos() / 1e6;
  }
}
