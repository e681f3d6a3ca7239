package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the set-up that most tests of three nodes share.
class StableLeaderTest {
  @TempDir Path directory;
  private final List<PauseSkippingEnvironment> clocks = new CopyOnWriteArrayList<>();

  @Test
  void groupElectsOnlyOneLeaderWhenEveryFsyncTakesASecond() throws RaftException {
    try (ThreeNodeFixture hosts = ThreeNodeFixture.withStableLeader(directory, this::slowDisk)) {
      hosts.commit("first");

      assertThat(hosts.leader()).isEqualTo(StableLeader.LEADER);
      assertThat(hosts.node(StableLeader.LEADER).status().join().term()).isOne();
    }
  }

  private PauseSkippingEnvironment slowDisk(NodeId id) {
    InterceptingDisk disk =
        new InterceptingDisk(new FileDisk())
            .before(
                Operation.FORCE,
                _ -> clocks.forEach(clock -> clock.advance(Duration.ofSeconds(1))));
    PauseSkippingEnvironment clock = new PauseSkippingEnvironment(id.value(), null, disk);
    clocks.add(clock);
    return clock;
  }

  @Test
  void failedSetUpReleasesTheDirectoriesThatItOpened() throws Exception {
    Path obstacle = Files.createFile(directory.resolve("n3"));
    assertThatThrownBy(() -> ThreeNodeFixture.withStableLeader(directory))
        .isInstanceOf(RaftException.class);
    Files.delete(obstacle);

    try (ThreeNodeFixture hosts = ThreeNodeFixture.withStableLeader(directory)) {
      assertThat(hosts.leader()).isEqualTo(StableLeader.LEADER);
    }
  }
}
