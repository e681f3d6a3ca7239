package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.fixtures.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests that the counter server shuts down gracefully on SIGTERM.
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Isolated
class TerminatedLeaderTest {
  private static final List<String> FLAGS =
      List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dbowline.log=INFO");

  @Test
  void leaderStopsCleanlyOnSigtermAndTheOthersKeepCommitting() throws IOException {
    try (ReconfigurableCluster cluster = new ReconfigurableCluster("stopped-leader", FLAGS)) {
      int old = terminateLeader(cluster);

      assertThat(Files.readString(cluster.nodes.log(old))).containsPattern("stopped .*applied=");
      assertThat(cluster.runAdminCommand("set sessions 78")).startsWith("done");
    }
  }

  /// The transfer must end within the server's election timeout, so this test needs the CPU.
  @Test
  @Tag("slow")
  void leaderTransfersLeadershipOnSigterm() throws IOException {
    try (ReconfigurableCluster cluster = new ReconfigurableCluster("terminated-leader", FLAGS)) {
      int old = terminateLeader(cluster);

      String next = cluster.nodes.name(cluster.leader());
      assertThat(Files.readString(cluster.nodes.log(old)))
          .containsSubsequence("starting leadership transfer", "role=FOLLOWER, leader=" + next);
    }
  }

  /// Starts the cluster, and returns its leader after SIGTERM has ended that process.
  private static int terminateLeader(ReconfigurableCluster cluster) throws IOException {
    cluster.bootstrap();
    // Commit any entry, so that at least one follower is up to date and can take over.
    cluster.runAdminCommand("set sessions 77");
    int leader = cluster.leader();
    NodeProcess process = cluster.nodes.process(leader);
    process.terminate();
    assertThat(process.awaitExit(60)).isTrue();
    return leader;
  }
}
