package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.fixtures.Report;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Repeatedly breaks connections to a follower just after they open. Reconnects and logging must
/// stay bounded, and the follower must catch up soon after the fault ends.
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Execution(ExecutionMode.CONCURRENT)
class ShortLivedLinkTest {
  /// The proxy resets each connection after this many bytes, which is enough for the handshake but
  /// not for the messages after it.
  private static final long BYTES_BEFORE_RESET = 300;

  /// The highest acceptable rate of connection attempts. A node keeps two connections to each peer.
  /// It retries each at most once per maximum backoff interval, plus once whenever the peer
  /// connects to it.
  private static final double MAX_ATTEMPTS_PER_SECOND = 8;

  /// Time allowed for the follower to catch up after the fault ends. It covers the maximum
  /// reconnect backoff of 2 s, the handshake, finding the follower's log position and sending the
  /// missed entries.
  private static final Duration MAX_CATCH_UP_TIME = Duration.ofSeconds(5);

  @Test
  void reconnectsBackOffWhenConnectionsAreResetEarly() throws Exception {
    ProxyNetwork network = new ProxyNetwork(ChaosCluster.SIZE);
    try (ChaosCluster cluster = new ChaosCluster("short-lived", "real", network);
        OpenLoopWorkload writes = OpenLoopWorkload.recording(network.addresses(), 100)) {
      int leader = cluster.awaitLeader();
      int follower = cluster.followerOtherThan(-1);
      long term = cluster.term(leader);
      long begin = System.nanoTime();
      long linesBefore = lines(cluster, leader);
      network.resetAfterBytes(leader, follower, BYTES_BEFORE_RESET);
      // Wait until the delay between reconnection attempts has grown to its maximum.
      writes.runFor(Duration.ofSeconds(10));

      int before =
          network.connectionAttempts(leader, follower)
              + network.connectionAttempts(follower, leader);
      long since = System.nanoTime();
      long cpu = cpuMillis(cluster, leader);
      writes.runFor(FaultDuration.CONFIGURED);
      double seconds = (System.nanoTime() - since) / 1e9;
      int attempts =
          network.connectionAttempts(leader, follower)
              + network.connectionAttempts(follower, leader)
              - before;
      long lines = lines(cluster, leader) - linesBefore;
      double used = (cpuMillis(cluster, leader) - cpu) / 1e3 / seconds;
      network.heal();
      Duration catchUpTime = cluster.awaitCaughtUp(follower, ChaosCluster.TIMEOUT);

      System.out.printf(
          "short-lived connections: %.1f attempts/s, leader %.2f CPU, %d log lines,"
              + " caught up"
              + " after %d ms%n",
          attempts / seconds, used, lines, catchUpTime.toMillis());
      assertThat(attempts / seconds)
          .as("connection attempts per second")
          .isLessThan(MAX_ATTEMPTS_PER_SECOND);
      assertThat(attempts).as("attempts").isPositive();
      assertThat(lines).as("lines of the leader's log").isLessThan(60);
      assertThat(cluster.term(leader)).as("term").isEqualTo(term);
      assertThat(writes.failedSince(begin)).as("writes that failed").isZero();
      assertThat(catchUpTime).as("catch-up time").isLessThan(MAX_CATCH_UP_TIME);
    }
  }

  @Test
  void retriesBackOffWhenFramesAreRepeatedlyCorrupt() throws Exception {
    ProxyNetwork network = new ProxyNetwork(ChaosCluster.SIZE);
    try (ChaosCluster cluster = new ChaosCluster("damaged-frames", "real", network);
        OpenLoopWorkload writes = OpenLoopWorkload.recording(network.addresses(), 100)) {
      int leader = cluster.awaitLeader();
      int follower = cluster.followerOtherThan(-1);
      long term = cluster.term(leader);
      long begin = System.nanoTime();
      cluster.send(follower, "damage");
      writes.runFor(Duration.ofSeconds(10));

      Report before = cluster.send(follower, "status");
      int dialled = network.connectionAttempts(leader, follower);
      long since = System.nanoTime();
      writes.runFor(FaultDuration.CONFIGURED);
      double seconds = (System.nanoTime() - since) / 1e9;
      Report after = cluster.send(follower, "status");
      double damaged = (after.number("damaged") - before.number("damaged")) / seconds;
      double attempts = (network.connectionAttempts(leader, follower) - dialled) / seconds;
      cluster.send(follower, "repair");
      long repairedNanos = System.nanoTime();
      await()
          .atMost(ChaosCluster.TIMEOUT)
          .until(
              () -> cluster.send(follower, "status").number("applied") > after.number("applied"));
      Duration catchUpTime =
          Duration.ofNanos(System.nanoTime() - repairedNanos)
              .plus(cluster.awaitCaughtUp(follower, ChaosCluster.TIMEOUT));

      System.out.printf(
          "corrupt frames: %.1f/s, %.1f attempts/s, caught up after %d ms%n",
          damaged, attempts, catchUpTime.toMillis());
      assertThat(damaged).as("corrupt frames per second").isBetween(0.1, 4.0);
      assertThat(attempts).as("connection attempts per second").isLessThan(4);
      assertThat(cluster.term(leader)).as("term").isEqualTo(term);
      assertThat(writes.failedSince(begin)).as("writes that failed").isZero();
      assertThat(catchUpTime).as("catch-up time").isLessThan(MAX_CATCH_UP_TIME);
    }
  }

  private static long lines(ChaosCluster cluster, int node) throws IOException {
    try (var lines = Files.lines(cluster.nodes.log(node))) {
      return lines.count();
    }
  }

  private static long cpuMillis(ChaosCluster cluster, int node) {
    return ProcessHandle.of(cluster.nodes.process(node).pid())
        .flatMap(process -> process.info().totalCpuDuration())
        .orElse(Duration.ZERO)
        .toMillis();
  }
}
