package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests which nodes advise the operator to replace a member.
class LostDiskWarningTest {
  @Test
  void joiningNodeDoesNotWarnAboutAMemberThatWasReplacedEarlier(@TempDir Path root)
      throws RaftException {
    try (RestartableClusterFixture cluster = new RestartableClusterFixture(root)) {
      cluster.openAll(RestartableClusterFixture.BOOTSTRAP);
      cluster.commit("first");
      await().until(() -> !cluster.applied("n1").isEmpty() && !cluster.applied("n3").isEmpty());
      replaceDisk(cluster, 2, () -> {});

      try (LogCapture log = new LogCapture()) {
        replaceDisk(cluster, 3, () -> log.awaitLine("if its disk was lost"));

        assertThat(log.lines("if its disk was lost")).noneMatch(line -> line.contains("node n3"));
      }
    }
  }

  private static void replaceDisk(
      RestartableClusterFixture cluster, int number, Runnable beforeReplacing)
      throws RaftException {
    NodeId id = NodeId.of("n" + number);
    RaftNode<String, Long> node = cluster.open(id.value(), "empty" + number, GroupBuilder::join);
    beforeReplacing.run();
    await()
        .until(() -> {
          cluster.leader().admin().replace(id, id, "local:" + number).join();
          NodeStatus status = node.status().join();
          return status.membership().members().size() == 3
              && status.membership().names(new Peer(id, status.incarnation()));
        });
  }
}
