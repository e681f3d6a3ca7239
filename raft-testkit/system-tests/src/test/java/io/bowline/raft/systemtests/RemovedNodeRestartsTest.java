package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.fixtures.Report;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Repeatedly restarts a removed node with its original flags, as a process supervisor would.
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@Execution(ExecutionMode.CONCURRENT)
class RemovedNodeRestartsTest {
  private static final int STARTS = FaultDuration.rounds(15);
  private static final List<String> FLAGS =
      List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m", "-Dbowline.log=INFO");

  @Test
  void removedNodeLogsItsRemovalAndDoesNotDisruptGroup() throws IOException {
    try (ReconfigurableCluster cluster = new ReconfigurableCluster("removed-restarts", FLAGS)) {
      cluster.bootstrap();
      int leader = cluster.leader();
      int removed = (leader + 1) % ReconfigurableCluster.INITIAL_MEMBERS;
      int other = (leader + 2) % ReconfigurableCluster.INITIAL_MEMBERS;
      // Kill the node before removing it from the group, so that it does not learn of its removal.
      cluster.nodes.process(removed).kill();
      cluster.runAdminCommand("remove " + cluster.nodes.name(removed));
      Report before = cluster.report(leader);
      String index = before.text("members");
      int linesBefore = log(cluster, leader).size() + log(cluster, other).size();

      for (int start = 0; start < STARTS; start++) {
        cluster.start(removed);
        await()
            .atMost(ReconfigurableCluster.TIMEOUT)
            .until(() -> cluster.report(removed).text("removed").equals(index));
        cluster.nodes.process(removed).kill();
      }

      assertThat(cluster.report(leader)).as("role, term, members, commit").isEqualTo(before);
      assertThat(log(cluster, removed))
          .filteredOn(line -> line.contains("was removed from group counters at index " + index))
          .hasSize(STARTS);
      assertThat(log(cluster, leader).size() + log(cluster, other).size() - linesBefore)
          .as("new log lines on the two remaining members")
          .isLessThan(STARTS);
    }
  }

  private static List<String> log(ReconfigurableCluster cluster, int node) throws IOException {
    return Files.readAllLines(cluster.nodes.log(node));
  }
}
