package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.protocol.Message;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests the pace of transfers to a voter of a higher priority (protocol.md rule 29).
class PriorityTransferTest {
  private static final int HEARTBEAT_MILLIS = 100;

  private final ScenarioCoreHarness leader =
      ScenarioSetup.world("n1 leader of n1#1 n2#2!1, term 2, log 1@2, match n2=1");

  /// Each attempt pauses the writes, so immediate retries would stop them for good.
  @Test
  void failedTransferIsRetriedOnlyAfterTenElectionTimeouts() {
    leader.step(leader.input("Applied index=1"));
    List<Integer> startMillis = new ArrayList<>();

    // n2 answers every heartbeat, but never campaigns.
    for (int millis = HEARTBEAT_MILLIS; millis <= 25_000; millis += HEARTBEAT_MILLIS) {
      leader.advance(HEARTBEAT_MILLIS * 1_000_000L);
      for (Effect effect : leader.step(leader.input("Wake"))) {
        if (effect instanceof Effect.Send send
            && send.message() instanceof Message.Heartbeat beat) {
          String reply = "HeartbeatReply from=n2 term=2 replication=1 applied=1 round=";
          leader.step(leader.input(reply + beat.round()));
        } else if (effect instanceof Effect.TransferInProgress transfer && transfer.why() != null) {
          startMillis.add(millis);
        }
      }
    }

    assertThat(startMillis).hasSize(2);
    assertThat(startMillis.get(1) - startMillis.get(0)).isEqualTo(10_000);
  }
}
