package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.GoldenDatabaseGroup.TIMEOUT;
import static io.bowline.raft.compatibility.GoldenShards.COMPACTED;
import static io.bowline.raft.compatibility.GoldenShards.LOGGED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Opens the hosts that [GoldenShards] wrote with each released build. A failure means that users
/// could not upgrade, so never regenerate the data.
@Tag("slow")
class GoldenShardsTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "fd01f100",
        "bf041975",
        "8074054a",
        "848ca5ec",
        "4eb4bbc8",
        "712cc152",
        "e1caec45",
        "2b2b76ac",
        "6e9b7a4d"
      })
  void placedGroupsContinueWithTheirTypedCommandsAndTimers(String release, @TempDir Path data)
      throws Exception {
    ReleasedBuild.unzip(Path.of("src/test/resources/golden", release + "-shards.zip"), data);
    try (GoldenShards cluster = new GoldenShards()) {
      cluster.start(data);

      cluster.awaitCount(COMPACTED, "a", 2);
      cluster.awaitCount(LOGGED, "a", 2);
      cluster.awaitCount(LOGGED, ShardHost.FIRED, 1);
      for (ShardHost host : cluster.hosts()) {
        assertThat(host.shards()).containsExactly(COMPACTED, LOGGED);
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(host.unsettled()).isEmpty());
      }
      assertThat(cluster.write(COMPACTED, ShardHost.ADD, "a")).isEqualTo(3);
    }
  }
}
