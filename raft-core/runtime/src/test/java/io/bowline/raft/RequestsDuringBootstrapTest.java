package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.QUICK;
import static io.bowline.raft.OneNodeGroups.SINGLE_MEMBER;
import static io.bowline.raft.OneNodeGroups.outcome;
import static io.bowline.raft.Polling.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.directory.StorageFixture;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests requests that arrive while the group is still bootstrapping.
class RequestsDuringBootstrapTest {
  @Test
  void memberRefusesProposalsUntilPeersCompleteBootstrap(@TempDir Path directory) throws Exception {
    try (RestartableClusterFixture three = new RestartableClusterFixture(directory)) {
      RaftNode<String, Long> first = three.open("n1", RestartableClusterFixture.BOOTSTRAP);
      for (int i = 0; i < 20; i++) {
        assertThat(first.status().orTimeout(60, SECONDS).join().lastIndex()).isZero();
        assertThat(outcome(first.propose("x"))).isInstanceOf(Outcome.NotCommitted.class);
      }

      three.open("n2", RestartableClusterFixture.BOOTSTRAP);
      three.open("n3", RestartableClusterFixture.BOOTSTRAP);

      await().until(() -> first.status().join().commitIndex() > 0);
      assertThat(three.halted).isEmpty();
    }
  }

  @Test
  @Timeout(120)
  void everyRequestRacingWithBootstrapCompletes(@TempDir Path directory) throws Exception {
    raceWithBootstraps(directory, 30);
  }

  @Test
  @Tag("slow")
  @Timeout(120)
  void everyRequestRacingWithManyBootstrapsCompletes(@TempDir Path directory) throws Exception {
    raceWithBootstraps(directory, 200);
  }

  private static void raceWithBootstraps(Path directory, int bootstraps) throws Exception {
    try (OneNodeGroups groups = new OneNodeGroups(directory)) {
      RaftHost host = groups.host(_ -> {});
      for (int i = 0; i < bootstraps; i++) {
        RaftNode<String, Long> node =
            host.group(GroupId.of("g" + i), new CountingMachine())
                .commands(Codec.utf8())
                .replies(Codec.int64())
                .storage(StorageFixture.on(new CrashDisk()))
                .config(QUICK)
                .bootstrap(SINGLE_MEMBER);
        List<CompletableFuture<Outcome<Long>>> calls = new ArrayList<>();
        long deadline = System.nanoTime() + Polling.PATIENCE.toNanos();
        while (!node.isLeader()) {
          assertThat(System.nanoTime())
              .as("group %d elects a leader in time", i)
              .isLessThan(deadline);
          calls.add(node.propose("x"));
          calls.add(node.read("x"));
        }

        for (CompletableFuture<Outcome<Long>> call : calls) {
          assertThat(call.handle((o, _) -> o).completeOnTimeout(null, 60, SECONDS).join())
              .as("a request to group %d completes in time", i)
              .isNotNull();
        }
        node.close();
      }
    }
  }
}
