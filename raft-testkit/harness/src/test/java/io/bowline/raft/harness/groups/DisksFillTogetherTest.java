package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.StorageOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The leader's disk is too full for an entry, and the followers' disks fill a moment later.
@Tag("slow")
class DisksFillTogetherTest {
  private static final String COMMAND = "x".repeat(100_000);

  /// A follower with a delay stores the entry, and has not noticed that its disk is full.
  @ParameterizedTest
  @CsvSource({"0,0", "0,20", "20,0", "20,20", "20,250", "250,250", "20,3000", "3000,3000"})
  void leaderServesReadsAndWritesResume(int firstDelayMillis, int secondDelayMillis) {
    DamageCluster cluster = new DamageCluster(1, Layout.GROUP_DIRECTORY, 3, 1);
    cluster.storageOptions = StorageOptions.defaults();
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    for (int i = 0; i < 8; i++) {
      cluster.write(GROUP, COMMAND); // large writes end the preallocation of log space
    }
    Machine leader = cluster.leader(GROUP);
    List<Machine> followers = cluster.machines.stream().filter(other -> other != leader).toList();

    leader.disk.full(true);
    List<CompletableFuture<Outcome<Long>>> writes = new ArrayList<>();
    cluster.simulation.run(() -> writes.add(leader.node(GROUP).propose(COMMAND)));
    for (int millis = 0; millis < 10_000; millis += 10) {
      followers.get(0).disk.full(millis >= firstDelayMillis);
      followers.get(1).disk.full(millis >= secondDelayMillis);
      cluster.simulation.run(Duration.ofMillis(10));
    }

    Machine reader = cluster.leader(GROUP);
    Outcome<Long> read = cluster.get(() -> reader.node(GROUP).read("count"));
    assertThat(read.hasReply()).as("%s", read).isTrue();
    assertThat(reader == leader).as("the leader stays").isEqualTo(firstDelayMillis < 1_000);

    cluster.machines.forEach(machine -> machine.disk.full(false));
    cluster.awaitHealthy();
    cluster.await("the write has an outcome", writes.getFirst()::isDone);
  }
}
