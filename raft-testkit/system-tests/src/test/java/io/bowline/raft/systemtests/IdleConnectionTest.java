package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Tests an idle group with infrequent heartbeats behind a firewall that silently drops idle
/// connections. Keepalive pings should prevent the drops. If they do not, the leader must still not
/// change and no call may fail.
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Execution(ExecutionMode.CONCURRENT)
class IdleConnectionTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @BeforeEach
  void needsNamespaces() {
    assumeTrue(NamespaceNetwork.isSupported(), "needs root and iproute2");
  }

  @Test
  void connectionsSurviveTwentySecondFirewallIdleTimeout() throws Exception {
    int dropped = runIdleCluster("kept-idle", Duration.ofSeconds(20));

    assertThat(dropped).as("connections idle for 20 s").isZero();
  }

  @Test
  void droppedIdleConnectionsCauseNoElectionOrFailedCall() throws Exception {
    int dropped = runIdleCluster("forgotten-idle", Duration.ofSeconds(4));

    assertThat(dropped).as("dropped connections").isPositive();
  }

  private static int runIdleCluster(String name, Duration idleTimeout) throws Exception {
    List<String> options = List.of("heartbeat=5000", "election=25000", "-Dbowline.log=INFO");
    try (NamespaceNetwork network = new NamespaceNetwork(ChaosCluster.SIZE);
        ChaosCluster cluster = new ChaosCluster(name, "real", network, _ -> options)) {
      cluster.nodes.startAll();
      // Allow minutes, because this test's election timeout is 25 s.
      cluster.nodes.awaitLeader(Duration.ofMinutes(4));
      cluster.awaitConverged();
      int leader = cluster.awaitLeader();
      long term = cluster.term(leader);
      try (RaftClient<Command, List<Count>> client =
          IncrementWorkload.client(network.addresses(), TIMEOUT)) {
        assertThat(client.submitAndWait(new Command("idle", 1)))
            .isInstanceOf(Outcome.Committed.class);
        int[] dropped = {0};
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(FaultDuration.rounds(60));
        await()
            .pollInterval(Duration.ofMillis(500))
            .forever()
            .until(() -> {
              dropped[0] += network.dropIdleConnections(idleTimeout);
              return System.nanoTime() >= end;
            });

        long begin = System.nanoTime();
        Outcome<List<Count>> first = client.submitAndWait(new Command("idle", 1));
        Duration took = Duration.ofNanos(System.nanoTime() - begin);
        System.out.println(
            dropped[0] + " connections dropped, first call " + first + " after " + took);
        assertThat(first).isInstanceOf(Outcome.Committed.class);
        assertThat(took).as("first call").isLessThan(TIMEOUT);
        assertThat(cluster.term(leader)).as("term").isEqualTo(term);
        assertThat(log(cluster)).doesNotContain("GOAWAY").doesNotContain("too_many_pings");
        return dropped[0];
      }
    }
  }

  private static String log(ChaosCluster cluster) throws IOException {
    StringBuilder all = new StringBuilder();
    for (int node = 0; node < ChaosCluster.SIZE; node++) {
      all.append(Files.readString(cluster.nodes.log(node)));
    }
    return all.toString();
  }
}
