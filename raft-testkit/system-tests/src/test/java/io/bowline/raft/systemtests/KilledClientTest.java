package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.examples.counter.SingleNodeClient;
import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.protocol.ClientReply;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Crashes the leader between apply and reply, and also kills the waiting client.
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("slow")
@Isolated
class KilledClientTest {
  @Test
  void retryOfRestartedClientIsAppliedOnceAndGetsTheFirstReply() throws Exception {
    try (ChaosCluster cluster = new ChaosCluster("killed-client", "real")) {
      int leader = cluster.awaitLeader();
      Path session = cluster.nodes.log(0).resolveSibling("session");
      CounterHistory history = new CounterHistory();
      CounterHistory.PendingCall add =
          history.beginAdd(history.newClientId(), ChaosNode.CRASH_TRIGGER, 7);
      NodeProcess client = start(cluster, session);
      Path died = cluster.nodes.data(leader).resolveSibling("died");
      await().atMost(ChaosCluster.TIMEOUT).until(() -> Files.exists(died));
      client.kill();
      assertThat(cluster.nodes.process(leader).awaitExit(10)).isTrue();
      // The leader has already crashed; kill() only marks its exit as expected.
      cluster.nodes.process(leader).kill();

      String answer;
      try (NodeProcess again = start(cluster, session)) {
        answer = again.ask("result", ChaosCluster.TIMEOUT).orElse("no answer");
      }

      assertThat(answer).isEqualTo("value=7");
      // Record the retry's result for the original call, because the linearizability check must
      // see both as one increment.
      add.returned(7);
      try (SingleNodeClient line =
          SingleNodeClient.connect(
              cluster.nodes.addresses().get(cluster.awaitLeader()), ChaosCluster.TIMEOUT)) {
        CounterHistory.PendingCall get =
            history.beginGet(history.newClientId(), ChaosNode.CRASH_TRIGGER);
        ClientReply reply = line.query(ChaosNode.CRASH_TRIGGER, Duration.ofSeconds(5)).get();
        long value = SingleNodeClient.value((ClientReply.Done) reply);
        get.returned(value);
        assertThat(value).isEqualTo(7);
      }
      history.assertLinearizable("killed-client");
    }
  }

  private static NodeProcess start(ChaosCluster cluster, Path session) throws Exception {
    List<String> arguments =
        List.of(session.toString(), String.join(",", cluster.nodes.addresses()));
    return NodeProcess.start(
        ProcessCluster.java(
            List.of("-XX:TieredStopAtLevel=1", "-Xmx64m"),
            SessionResumingClient.class.getName(),
            arguments),
        session.resolveSibling("client.log"));
  }
}
