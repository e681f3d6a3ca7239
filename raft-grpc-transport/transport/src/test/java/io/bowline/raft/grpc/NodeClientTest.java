package io.bowline.raft.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.RaftNode;
import io.bowline.raft.client.RaftClient;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the clients that a node opens for its own group.
class NodeClientTest {
  @TempDir Path directory;

  @Test
  void writeOnAnyNodeIsAppliedOnceOverMutualTls() throws Exception {
    TestCertificateAuthority ca = new TestCertificateAuthority("root");
    Map<String, Tls> credentials = new HashMap<>();
    for (String id : List.of("n1", "n2", "n3")) {
      credentials.put(
          id,
          ca.issue(directory.resolve("tls-" + id), "bowline://test/node/" + id).trusting(ca).tls());
    }
    try (ThreeNodeCluster cluster =
        new ThreeNodeCluster(
            directory, host -> host, (id, transport) -> transport.tls(credentials.get(id)))) {
      long expected = 0;
      for (RaftNode<String, Long> node : cluster.nodes) {
        try (RaftClient<String, Long> client = node.openClient()) {
          assertThat(client.submitAndWait("word").orElseThrow()).isEqualTo(++expected);
        }
      }
    }
  }

  @Test
  void followersClientKeepsWorkingAfterTheLeaderCloses() throws Exception {
    try (ThreeNodeCluster cluster = new ThreeNodeCluster(directory, host -> host)) {
      int leader = cluster.leader();
      try (RaftClient<String, Long> client = cluster.nodes.get((leader + 1) % 3).openClient()) {
        assertThat(client.submitAndWait("word").orElseThrow()).isEqualTo(1);
        cluster.hosts.get(leader).close();
        assertThat(client.submitAndWait("word").orElseThrow()).isEqualTo(2);
      }
      assertThatThrownBy(cluster.nodes.get(leader)::openClient)
          .hasMessageContaining("the host is closed");
    }
  }
}
