package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.committed;
import static io.bowline.raft.Polling.await;
import static io.bowline.raft.RestartableClusterFixture.RESUME;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.RaftEvent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a follower that returns with a valid boot ID, but without entries that it acknowledged.
class LostEntriesTest {
  @Test
  void leaderResendsTheEntriesAndReportsTheLoss(@TempDir Path root) throws Exception {
    try (RestartableClusterFixture members = new RestartableClusterFixture(root)) {
      members.bootstrapWithStableLeader();
      RaftNode<String, Long> leader = members.leader();
      List<RaftEvent> events = new CopyOnWriteArrayList<>();
      var _ = leader.runtime().observer().events().subscribe(events::add);
      awaitStoredOnN3(leader, "first");
      members.close("n3");
      members.copy("n3", "snapshot");
      members.open("n3", RESUME);
      long index = awaitStoredOnN3(leader, "precious");
      members.close("n3");
      assertThat(events).noneMatch(event -> event.kind() == RaftEvent.Kind.DISK);
      Files.copy(
          members.directory("n3").resolve("identity"),
          members.directory("snapshot").resolve("identity"),
          StandardCopyOption.REPLACE_EXISTING);

      members.open("n3", "snapshot", RESUME);

      await().until(() -> members.applied("n3").contains("precious"));
      await().until(() -> n3(leader).trouble().orElse("").contains("entries up to index " + index));
      await().until(() -> events.stream().anyMatch(event -> event.kind() == RaftEvent.Kind.DISK));
      assertThat(events)
          .filteredOn(event -> event.kind() == RaftEvent.Kind.DISK)
          .singleElement()
          .asString()
          .contains("n3 has lost acknowledged entries");
      assertThat(members.halted).isEmpty();
    }
  }

  private static long awaitStoredOnN3(RaftNode<String, Long> leader, String command) {
    committed(leader.propose(command));
    await().until(() -> n3(leader).lagEntries() == 0);
    return n3(leader).matchIndex();
  }

  private static MemberStatus n3(RaftNode<String, Long> leader) {
    return leader.status().join().members().stream()
        .filter(status -> status.member().id().equals(NodeId.of("n3")))
        .findFirst()
        .orElseThrow();
  }
}
