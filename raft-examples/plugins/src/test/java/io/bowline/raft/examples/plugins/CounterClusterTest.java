package io.bowline.raft.examples.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.model.Outcome;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Runs the example transport and storage together, on separate processes.
@Tag("slow")
class CounterClusterTest {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void demoCountsEveryIncrementOnce() throws Exception {
    ByteArrayOutputStream output = new ByteArrayOutputStream();

    Demo.run(directory, new PrintStream(output, true, UTF_8));

    assertThat(output.toString(UTF_8)).contains("Killed n", "The total is 2000");
  }

  @Test
  void replicasAgreeAfterLeaderKillSnapshotInstallAndJoin() throws Exception {
    try (CounterCluster cluster = new CounterCluster(directory)) {
      cluster.increment(100).join();
      NodeProcess killed = cluster.leader();
      cluster.kill(killed);
      long missedIndex = ((Outcome.Committed<Long>) cluster.client.submitAndWait(1L)).index();
      // Several rounds, so that the survivors take snapshots and compact their logs.
      for (int round = 0; round < 10; round++) {
        cluster.increment(400).join();
      }

      NodeProcess restarted = cluster.start(killed.id(), killed.address(), "resume");
      NodeProcess joining = cluster.start("n4", CounterCluster.freeAddresses(1).getFirst(), "join");
      assertThat(joining.ask("leads")).isEqualTo("false");
      eventually(
          () -> assertThat(cluster.leader().ask("add n4 " + joining.address())).startsWith("Done"));
      cluster.increment(1).join();

      assertThat(cluster.nodes()).hasSize(4);
      for (NodeProcess node : cluster.nodes()) {
        // A read may be refused while a replica catches up, but it is never stale.
        String total =
            await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> node.ask("read"), CounterClusterTest::isNumber);
        assertThat(total).as(node.id()).isEqualTo("4102");
      }
      for (NodeProcess node : new NodeProcess[] {restarted, joining}) {
        eventually(() ->
            assertThat(Long.parseLong(node.ask("restored")))
                .as("the snapshot that %s installed", node.id())
                .isGreaterThan(missedIndex));
      }
    }
  }

  private static boolean isNumber(String answer) {
    return answer.matches("\\d+");
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(Duration.ofMinutes(1)).untilAsserted(assertion);
  }
}
