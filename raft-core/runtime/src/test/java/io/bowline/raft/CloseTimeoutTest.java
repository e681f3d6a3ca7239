package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests closing a node with a timeout that does not fit into a long of nanoseconds.
class CloseTimeoutTest {
  @Test
  void closeWithAnUnlimitedTimeoutWaitsForTheNode(@TempDir Path directory) throws Exception {
    try (ThreeNodeFixture three = ThreeNodeFixture.withStableLeader(directory)) {
      three.commit("x");
      var leader = three.node(three.leader());

      assertThat(leader.close(ChronoUnit.FOREVER.getDuration())).isTrue();
      assertThat(leader.unclosed()).isEmpty();
    }
  }
}
