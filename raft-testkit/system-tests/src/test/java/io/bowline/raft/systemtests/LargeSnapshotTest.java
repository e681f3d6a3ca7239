package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Takes, sends and installs a snapshot that is eight times the size of a node's heap.
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@Isolated
class LargeSnapshotTest {
  private static final long STATE_BYTES = 2L << 30;
  private static final long REQUIRED_FREE_BYTES =
      20L << 30; // Disk space for two snapshots per node, plus temporary files.
  private static final long MAX_RESIDENT_BYTES = 600L << 20;
  private static final Duration WARM_UP = Duration.ofSeconds(30);
  private static final Duration BASELINE_TIME = Duration.ofSeconds(30);
  private static final Duration TIMEOUT = Duration.ofMinutes(8);

  private static final List<String> OPTIONS =
      List.of(
          "-Xmx256m",
          "-XX:MaxDirectMemorySize=128m",
          // Connect directly, because a proxy would copy the snapshot in the client's JVM.
          "routes=",
          "padding=" + STATE_BYTES,
          // Set the snapshot threshold so high that no snapshot is taken automatically.
          "snapshots=" + (1L << 30));

  private static long snapshotIndex(ChaosCluster cluster, int node) {
    return cluster.nodes.report(node).map(report -> report.number("snapshot")).orElse(0L);
  }

  /// Takes a snapshot on each node in turn and waits for it to complete.
  private static void takeSnapshots(ChaosCluster cluster, int... nodes) {
    for (int node : nodes) {
      long before = snapshotIndex(cluster, node);
      cluster.send(node, "snapshot");
      await().atMost(TIMEOUT).until(() -> snapshotIndex(cluster, node) > before);
    }
  }

  private static Duration p99WithoutSnapshots(OpenLoopWorkload writes) {
    long start = System.nanoTime();
    writes.runFor(BASELINE_TIME);
    return writes.p99Since(start);
  }

  /// Returns the peak resident set size of the node's process, in bytes.
  private static long peakResidentBytes(ChaosCluster cluster, int node) {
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
  void snapshotLargerThanHeapIsTransferredWhileWritesContinue() throws Exception {
    assumeThat(Path.of("target").toAbsolutePath().getRoot().toFile().getUsableSpace())
        .as("free bytes on the disk")
        .isGreaterThan(REQUIRED_FREE_BYTES);
    ProxyNetwork network = new ProxyNetwork(ChaosCluster.SIZE);
    try (ChaosCluster cluster = new ChaosCluster("large-snapshot", "real", network, _ -> OPTIONS)) {
      cluster.nodes.startAll();
      cluster.awaitConverged();
      try (OpenLoopWorkload writes = OpenLoopWorkload.recording(network.addresses(), 2_000)) {
        writes.runFor(WARM_UP);
        int leader = cluster.awaitLeader();
        int lagging = cluster.followerOtherThan(leader);
        int other = ChaosCluster.SIZE - leader - lagging;
        cluster.nodes.process(lagging).kill();
        // Without the follower, a write needs both other disks, so measure the baseline only now.
        // Its writes fill several log segments, so the follower will need a snapshot.
        Duration before = p99WithoutSnapshots(writes);
        long taking = System.nanoTime();
        cluster.send(other, "clear");
        takeSnapshots(cluster, leader, other);
        Duration taken = writes.p99Since(taking);
        // A node discards log entries only up to its second-newest snapshot.
        takeSnapshots(cluster, leader, other);
        System.out.printf(
            "two snapshots on each of two nodes took %d s; write p99 %.1f ms%n",
            Duration.ofNanos(System.nanoTime() - taking).toSeconds(), millis(taken));

        // The machine's speed drifts within minutes, so the baseline is the higher of two.
        Duration between = p99WithoutSnapshots(writes);
        Duration baseline = Collections.max(List.of(before, between));
        System.out.printf("baselines: %.1f and %.1f ms%n", millis(before), millis(between));

        // In a deployment, the follower takes no CPU time from the other nodes. A nice value is not
        // enough, because a thread with the lowest priority may still finish its time slice.
        cluster.overrideOptions("priority=idle");
        long sending = System.nanoTime();
        cluster.nodes.start(lagging);
        await().atMost(TIMEOUT).until(() -> snapshotIndex(cluster, lagging) > 0);
        Duration sent = writes.p99Since(sending);
        long gap = cluster.send(other, "status").number("gap");
        System.out.printf(
            "sent and installed in %d s; p99 of writes %.1f ms; longest time without a heartbeat"
                + " %d ms%n",
            Duration.ofNanos(System.nanoTime() - sending).toSeconds(), millis(sent), gap);
        assertThat(writes.failedSince(taking)).isZero();
        assertThat(List.of(taken, sent))
            .as("write p99 (baseline %s)", baseline)
            .allMatch(p99 -> p99.compareTo(baseline.multipliedBy(2)) <= 0);
      }
      cluster.awaitConverged();
      List<Long> resident =
          IntStream.range(0, ChaosCluster.SIZE)
              .mapToObj(node -> peakResidentBytes(cluster, node))
              .toList();
      System.out.println("peak resident bytes by node: " + resident);
      assertThat(resident).allMatch(bytes -> bytes <= MAX_RESIDENT_BYTES);
    }
  }

  private static double millis(Duration duration) {
    return duration.toNanos() / 1e6;
  }
}
