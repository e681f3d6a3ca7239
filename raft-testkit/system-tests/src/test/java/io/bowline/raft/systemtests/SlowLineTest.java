package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.ClientCommands;
import io.bowline.raft.examples.counter.Counters;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests a slow link with a deep queue (bufferbloat). A leader that filled the queue would delay
/// its own heartbeats by seconds; they must still arrive within the election timeout.
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Isolated
class SlowLineTest {
  private static final long BYTES_PER_SECOND = 512 << 10;
  private static final int QUEUE_SECONDS = 10;
  private static final int BACKLOG_BYTES = 6 << 20;
  private static final int ENTRY_BYTES = 16 << 10;

  private NamespaceNetwork network;

  @BeforeEach
  void needsNamespaces() throws IOException {
    assumeTrue(NamespaceNetwork.isSupported(), "needs root and iproute2");
    network = new NamespaceNetwork(ChaosCluster.SIZE);
  }

  @Test
  void heartbeatsArriveDuringLogCatchUp() throws Exception {
    assertThat(catchUp("by entries", List.of()).number("snapshot")).isZero();
  }

  @Test
  void heartbeatsArriveDuringSnapshotTransfer() throws Exception {
    List<String> options = List.of("snapshots=500000", "padding=" + BACKLOG_BYTES);
    assertThat(catchUp("by a snapshot", options).number("snapshot")).isPositive();
  }

  /// TCP Reno would fill the network queue with the entry, unless the transport paces it.
  @Test
  void heartbeatsArriveWhileReplicatingLargeEntry() throws Exception {
    network.congestionControl("reno");
    try (ChaosCluster cluster = new ChaosCluster("slow-line", "real", network);
        RaftClient<Command, List<Count>> client = client()) {
      int leader = cluster.awaitLeader();
      long term = cluster.term(leader);
      write(
          // A small write finds the leader first, so that the large command is not sent to a
          // follower.
          client, ENTRY_BYTES);
      int[] followers = IntStream.range(0, ChaosCluster.SIZE).filter(n -> n != leader).toArray();
      for (int follower : followers) {
        network.throttle(follower, BYTES_PER_SECOND, QUEUE_SECONDS);
        cluster.send(follower, "clear");
      }
      long begin = System.nanoTime();

      write(client, 4 << 20);

      for (int follower : followers) {
        assertTimelyHeartbeats(cluster, follower, "an entry of 4 MiB", begin);
      }
      assertThat(cluster.term(leader)).as("term").isEqualTo(term);
    }
  }

  /// Makes a follower catch up over a throttled link and returns its final status.
  private Report catchUp(String how, List<String> options) throws Exception {
    // Use TCP Reno, which fills the network queue unless the leader limits its own sending.
    network.congestionControl("reno");
    try (ChaosCluster cluster = new ChaosCluster("slow-line", "real", network, _ -> options);
        RaftClient<Command, List<Count>> client = client()) {
      cluster.nodes.startAll();
      cluster.awaitConverged();
      int leader = cluster.awaitLeader();
      long term = cluster.term(leader);
      int lagging = cluster.followerOtherThan(leader);
      cluster.nodes.process(lagging).kill();
      for (int bytes = 0; bytes < BACKLOG_BYTES; bytes += ENTRY_BYTES) {
        write(client, ENTRY_BYTES);
      }
      network.throttle(lagging, BYTES_PER_SECOND, QUEUE_SECONDS);

      cluster.nodes.start(lagging);
      await()
          .atMost(ChaosCluster.TIMEOUT)
          .until(() -> cluster.send(lagging, "status").number("beats") > 0);
      cluster.send(lagging, "clear");
      Report report =
          assertTimelyHeartbeats(cluster, lagging, "catching up " + how, System.nanoTime());

      assertThat(cluster.term(leader)).as("term").isEqualTo(term);
      return report;
    }
  }

  /// Opens a client with a long attempt timeout, because a retry would double the traffic.
  private RaftClient<Command, List<Count>> client() {
    return RaftClient.builder()
        .cluster(ClientCommands.CLUSTER)
        .group(ClientCommands.GROUP)
        .commands(Counters.COMMANDS)
        .replies(Counters.COUNTS)
        .addresses(network.addresses())
        .transport(ClientCommands.TRANSPORT)
        .timeout(ChaosCluster.TIMEOUT)
        .attemptTimeout(ChaosCluster.TIMEOUT)
        .open();
  }

  private static void write(RaftClient<Command, List<Count>> client, int bytes)
      throws InterruptedException {
    Outcome<List<Count>> outcome =
        client.submitAndWait(new Command("x".repeat(bytes - Long.BYTES), 1));
    assertThat(outcome).isInstanceOf(Outcome.Committed.class);
  }

  /// Asserts that heartbeats kept arriving during catch-up. Checking the term is not enough,
  /// because pre-vote stops a follower that misses heartbeats from raising it.
  private static Report assertTimelyHeartbeats(
      ChaosCluster cluster, int follower, String description, long beginNanos) {
    cluster.awaitCaughtUp(follower, ChaosCluster.TIMEOUT.multipliedBy(2));
    Duration took = Duration.ofNanos(System.nanoTime() - beginNanos);
    Report report = cluster.send(follower, "status");
    System.out.printf(
        Locale.ROOT,
        "%s at %d KiB/s: %,d ms; longest time without a heartbeat %,d ms%n",
        description,
        BYTES_PER_SECOND >> 10,
        took.toMillis(),
        report.number("gap"));
    assertThat(took)
        .as("transfer time over the throttled link")
        .isGreaterThan(Duration.ofSeconds(5));
    assertThat(report.number("gap"))
        .as("longest time without a heartbeat, ms")
        .isLessThan(ChaosCluster.ELECTION_TIMEOUT.toMillis());
    return report;
  }
}
