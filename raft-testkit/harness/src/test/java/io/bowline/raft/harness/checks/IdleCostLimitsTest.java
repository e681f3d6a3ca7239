package io.bowline.raft.harness.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Spent;
import org.junit.jupiter.api.Test;

/// Tests each resource limit of an idle node at and just above its boundary.
class IdleCostLimitsTest {
  /// Limits for two seconds with two peers and a heartbeat interval of 100 ms.
  private final IdleCostLimits costs = limits();

  private static IdleCostLimits limits() {
    ConfiguredNodeLimits bounds = NodeSettings.faultFree().bounds();
    return new IdleCostLimits(
        2_000_000_000L,
        2,
        1,
        bounds.heartbeatNanos(),
        bounds.electionTimeoutNanos(),
        false,
        0,
        false);
  }

  @Test
  void idleLeaderIsLimitedToHeartbeats() {
    Spent atLimit = new Spent(2 * (22 + 8 + 44) + 4, 22 + 8, 44, 0, 44, 0, 44 * 128, 0, 0);

    assertThat(costs.excess(atLimit)).isNull();
    assertThat(costs.excess(new Spent(0, 0, 0, 0, 45, 0, 0, 0, 0)))
        .isEqualTo("45 requests, above the limit of 44");
    assertThat(costs.excess(new Spent(0, 0, 0, 0, 44, 0, 44 * 128 + 1, 0, 0))).contains("bytes");
    assertThat(costs.excess(new Spent(0, 31, 44, 0, 44, 0, 0, 0, 0))).contains("31 wake-ups");
    assertThat(costs.excess(new Spent(93, 0, 44, 0, 44, 0, 0, 0, 0)))
        .contains("93 loop iterations");
  }

  @Test
  void idleFollowerIsLimitedToRepliesAndReconnects() {
    assertThat(costs.excess(new Spent(60, 8, 20, 0, 0, 20, 20 * 128, 0, 0))).isNull();
    // Two extra replies are allowed, for requests that arrived before the measurement began.
    assertThat(costs.excess(new Spent(0, 0, 20, 0, 0, 22, 0, 0, 0))).isNull();
    assertThat(costs.excess(new Spent(0, 0, 20, 0, 0, 23, 0, 0, 0))).contains("23 answers");
    assertThat(costs.excess(new Spent(0, 9, 20, 0, 0, 20, 0, 0, 0))).contains("9 wake-ups");
    // Reconnecting to both peers may take up to 40 handshake messages.
    assertThat(costs.excess(new Spent(84, 0, 0, 40, 0, 0, 0, 0, 0))).isNull();
    assertThat(costs.excess(new Spent(0, 0, 0, 41, 0, 0, 0, 0, 0)))
        .contains("41 handshake messages");
  }

  @Test
  void idleNodeMayNotAccessDisk() {
    assertThat(costs.excess(new Spent(0, 0, 0, 0, 0, 0, 0, 1, 0))).contains("1 fsyncs");
    assertThat(costs.excess(new Spent(0, 0, 0, 0, 0, 0, 0, 0, 1))).contains("1 read-backs");
  }
}
