package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.examples.counter.SingleNodeClient;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests that a follower whose missing entries were compacted catches up from a snapshot, under
/// load and despite connection resets and crashes.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("long")
@Isolated
class SnapshotCatchUpTest {
  private static final SessionKey KEY = new SessionKey(1, 2);
  private static final Duration TIMEOUT = Duration.ofSeconds(40);
  private static final long STATE_BYTES = 32 << 20;
  private static final int OUTSTANDING = 64;

  private static Path file(ChaosCluster cluster, int node, String name) {
    return cluster.nodes.data(node).resolve(name);
  }

  private static long receivedBytes(ChaosCluster cluster, int node) {
    try {
      return Files.size(file(cluster, node, "snapshots/received.tmp"));
    } catch (IOException _) {
      return 0;
    }
  }

  private static void awaitReceived(ChaosCluster cluster, int node, long bytes) {
    await()
        .atMost(ChaosCluster.TIMEOUT)
        .pollInterval(Duration.ofMillis(5))
        .until(() -> receivedBytes(cluster, node) >= bytes);
  }

  /// Sends an increment with a fixed sequence number, so a repeat must return the cached reply.
  private static ClientReply.Done sendFixedCommand(ChaosCluster cluster, int node, long session)
      throws Exception {
    String address = cluster.nodes.addresses().get(node);
    try (SingleNodeClient client = SingleNodeClient.connect(address, ChaosCluster.TIMEOUT)) {
      SessionHeader first = new SessionHeader(session, KEY, 1, 1);
      return (ClientReply.Done) client.add(first, "paid", 7, TIMEOUT).get(60, TimeUnit.SECONDS);
    }
  }

  private static long openSession(ChaosCluster cluster, int leader) throws Exception {
    String address = cluster.nodes.addresses().get(leader);
    try (SingleNodeClient client = SingleNodeClient.connect(address, ChaosCluster.TIMEOUT)) {
      return ((ClientReply.Done) client.openSession(KEY, TIMEOUT).get(60, TimeUnit.SECONDS))
          .index();
    }
  }

  @Test
  void snapshotTransferSurvivesResetsAndCrashesOfBothSides() throws Exception {
    ProxyNetwork network = new ProxyNetwork(ChaosCluster.SIZE);
    List<String> options =
        List.of("snapshots=200000", "speed=" + (16 << 20), "padding=" + STATE_BYTES);
    try (ChaosCluster cluster =
        new ChaosCluster("snapshot-catch-up", "real", network, _ -> options)) {
      cluster.nodes.startAll();
      cluster.awaitConverged();
      CounterHistory history = new CounterHistory();
      try (IncrementWorkload load =
          new IncrementWorkload(cluster.nodes.addresses(), TIMEOUT, history)) {
        load.start(OUTSTANDING);
        int leader = cluster.awaitLeader();
        int lagging = cluster.followerOtherThan(leader);
        long session = openSession(cluster, leader);
        ClientReply.Done firstReply = sendFixedCommand(cluster, leader, session);
        cluster.nodes.process(lagging).kill();
        load.awaitAcks(OUTSTANDING + 1); // At least one of these was sent after the kill.
        awaitCompacted(cluster, lagging);

        for (int other = 0; other < ChaosCluster.SIZE; other++) {
          if (other != lagging) {
            network.resetAfterBytes(
                // Reset the connection whenever it has carried a quarter of the snapshot's size,
                // so that the transfer is interrupted at least three times.
                other, lagging, STATE_BYTES / 4);
          }
        }
        cluster.nodes.start(lagging);
        awaitReceived(cluster, lagging, STATE_BYTES / 2);
        cluster.nodes.process(lagging).kill();
        long before = receivedBytes(cluster, lagging);
        cluster.nodes.start(lagging);
        awaitReceived(cluster, lagging, before + 1);
        int sender = cluster.awaitLeader();
        cluster.nodes.process(sender).kill();
        cluster.awaitLeader();
        cluster.nodes.start(sender);

        await()
            .atMost(Duration.ofMinutes(3))
            .until(() -> cluster.send(lagging, "status").number("snapshot") > 0);
        network.heal();
        load.stop();
        cluster.awaitConverged();
        load.assertExactlyOnce();
        history.assertLinearizable("snapshot-catch-up");
        assertNoInvalidRefusals(load);

        forceLeader(cluster, lagging);
        assertThat(sendFixedCommand(cluster, lagging, session)).isEqualTo(firstReply);
      }
    }
  }

  /// Waits until the other nodes have deleted every log segment that they have now.
  private static void awaitCompacted(ChaosCluster cluster, int lagging) throws IOException {
    List<Path> segments = new ArrayList<>();
    for (int node = 0; node < ChaosCluster.SIZE; node++) {
      if (node != lagging) {
        try (Stream<Path> files = Files.list(file(cluster, node, "log"))) {
          files.filter(path -> path.toString().endsWith(".log")).forEach(segments::add);
        }
      }
    }
    await().atMost(Duration.ofMinutes(2)).until(() -> segments.stream().noneMatch(Files::exists));
  }

  private static void assertNoInvalidRefusals(IncrementWorkload load) {
    assertThat(load.calls)
        .allMatch(call ->
            call.outcome() instanceof Outcome.Committed
                || call.outcome() instanceof Outcome.Unknown
                || (call.outcome() instanceof Outcome.NotCommitted<?> refused
                    && !(refused.refusal() instanceof Refusal.Invalid)));
  }

  /// Kills and restarts leaders until the wanted node is elected.
  private static void forceLeader(ChaosCluster cluster, int wanted) throws IOException {
    for (int leader = cluster.awaitLeader(); leader != wanted; leader = cluster.awaitLeader()) {
      cluster.nodes.process(leader).kill();
      cluster.awaitLeader();
      cluster.nodes.start(leader);
      cluster.awaitConverged();
    }
  }
}
