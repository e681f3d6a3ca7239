package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.examples.counter.SingleNodeClient;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Partitions the leader from its peers while clients can still reach it.
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("slow")
@Isolated
class IsolatedLeaderTest {
  private static final SessionKey KEY = new SessionKey(1, 2);
  private static final Duration TIMEOUT = Duration.ofSeconds(8);
  private static final Duration PARTITION_DURATION = Duration.ofSeconds(5);

  @Test
  void isolatedLeaderServesNoReadAndAcknowledgesNoWrite() throws Exception {
    isolate(new ProxyNetwork(ChaosCluster.SIZE), 2);
  }

  @Test
  @Tag("long")
  void isolatedLeaderServesNoReadAndAcknowledgesNoWriteInEachOfTenRounds() throws Exception {
    isolate(new ProxyNetwork(ChaosCluster.SIZE), 10);
  }

  @Test
  @Tag("long")
  void leaderIsolatedByTheKernelServesNoReadAndAcknowledgesNoWrite() throws Exception {
    assumeTrue(NamespaceNetwork.isSupported(), "needs root and iproute2");
    isolate(new NamespaceNetwork(ChaosCluster.SIZE), 10);
  }

  private static void isolate(Network network, int rounds) throws Exception {
    try (ChaosCluster cluster = new ChaosCluster("isolated-leader", "real", network)) {
      CounterHistory history = new CounterHistory();
      int done = 0;
      while (done < rounds) {
        done += isolateOnce(cluster, history) ? 1 : 0;
      }
      history.assertLinearizable("isolated-leader");
    }
  }

  /// Partitions the leader from its peers once, and asserts that it serves no read or write
  /// meanwhile. Returns false if the leader changed during setup.
  private static boolean isolateOnce(ChaosCluster cluster, CounterHistory history)
      throws Exception {
    int leader = cluster.awaitLeader();
    String address = cluster.nodes.addresses().get(leader);
    try (SequentialWriter writes = new SequentialWriter(cluster.nodes.addresses(), history);
        StaleReadDetector reads = new StaleReadDetector(address, writes.acknowledged, history);
        SingleNodeClient directClient = SingleNodeClient.connect(address, ChaosCluster.TIMEOUT)) {
      await().atMost(ChaosCluster.TIMEOUT).until(() -> writes.acknowledged.get() > 10);
      OptionalLong session = openSession(directClient);
      if (session.isEmpty()) {
        return false;
      }

      cluster.network.isolate(leader);
      long partitionNanos = System.nanoTime();
      long beforePartition = writes.acknowledged.get();
      List<CompletableFuture<ClientReply>> adds = new ArrayList<>();
      int client = history.newClientId();
      while (System.nanoTime() - partitionNanos < PARTITION_DURATION.toNanos()) {
        SessionHeader next = new SessionHeader(session.getAsLong(), KEY, adds.size() + 1L, 1);
        CounterHistory.PendingCall pendingCall = history.beginAdd(client, "isolated", 1);
        CompletableFuture<ClientReply> answer = directClient.add(next, "isolated", 1, TIMEOUT);
        pendingCall.completeFrom(answer);
        adds.add(answer);
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
      }
      List<StaleReadDetector.ServedRead> served = reads.stop();
      int successor = cluster.awaitLeader();
      long term = cluster.term(successor);
      // Wait for two more acknowledged writes to prove that the new leader works. The first may
      // have been committed before the partition.
      await("writes during the partition")
          .atMost(ChaosCluster.TIMEOUT)
          .until(() -> writes.acknowledged.get() > beforePartition + 1);
      List<ClientReply> answers = answersSoFar(adds);
      cluster.network.heal();

      assertThat(successor).isNotEqualTo(leader);
      assertThat(answers).noneMatch(ClientReply.Done.class::isInstance);
      assertThat(served).as("reads served before the partition").isNotEmpty();
      assertThat(served)
          .as("served reads that were sent after the partition")
          .noneMatch(read -> read.sentNanos() - partitionNanos > 0);
      StaleReadDetector.assertFresh(served);
      assertHealed(cluster, leader, term);
      return true;
    }
  }

  private static List<ClientReply> answersSoFar(List<CompletableFuture<ClientReply>> calls) {
    return calls.stream().filter(CompletableFuture::isDone).map(CompletableFuture::join).toList();
  }

  private static OptionalLong openSession(SingleNodeClient directClient) throws Exception {
    return directClient.openSession(KEY, TIMEOUT).get(10, TimeUnit.SECONDS)
            instanceof ClientReply.Done opened
        ? OptionalLong.of(opened.index())
        : OptionalLong.empty();
  }

  /// Asserts that the isolated node rejoins and causes at most one more election.
  private static void assertHealed(ChaosCluster cluster, int isolated, long term) {
    await()
        .atMost(ChaosCluster.TIMEOUT)
        .until(() -> {
          int leader = cluster.awaitLeader();
          return cluster.term(isolated) == cluster.term(leader)
              && cluster
                  .nodes
                  .report(isolated)
                  .orElseThrow()
                  .text("leader")
                  .equals(cluster.nodes.name(leader));
        });
    assertThat(cluster.term(isolated)).as("term after healing").isBetween(term, term + 1);
  }
}
