package io.bowline.raft.testkit.checks.leader;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.safety.CheckerFixture;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Names;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/// Tests the check that a leader steps down within an election timeout of losing its quorum.
class LeaderStepDownChecksTest {
  private static final Duration HEARTBEAT = Duration.ofMillis(100);

  private final CheckerFixture group = new CheckerFixture(5);
  private final LeaderStepDownChecks checks;

  LeaderStepDownChecksTest() {
    ConfiguredNodeLimits[] bounds = new ConfiguredNodeLimits[5];
    Arrays.fill(bounds, NodeSettings.faultFree().bounds());
    checks = new LeaderStepDownChecks(group.simulation, group.protocol, bounds);
  }

  private void runHeartbeatRounds(int rounds, long term, int answering) {
    for (int round = 1; round <= rounds; round++) {
      group.simulation.run(HEARTBEAT);
      for (int other = 1; other < 5; other++) {
        checks.sent(0, other, new Message.Heartbeat(Names.id(0), term, 1, round, 0, 0));
      }
      for (int other = 1; other <= answering; other++) {
        Message reply =
            new Message.HeartbeatReply(Names.id(other), term, 1, round, 0, false, 0, false);
        checks.received(other, 0, false, reply);
      }
    }
  }

  @Test
  void detectsLeaderThatStaysWithoutQuorum() {
    runHeartbeatRounds(30, 1, 2);

    assertViolation("LOST_QUORUM", () -> runHeartbeatRounds(14, 1, 1));
  }

  @Test
  void allowsOneElectionTimeoutWithoutQuorum() {
    runHeartbeatRounds(30, 1, 2);

    assertThatCode(() -> runHeartbeatRounds(11, 1, 1)).doesNotThrowAnyException();
    assertThatCode(() -> runHeartbeatRounds(11, 2, 0))
        .as("just elected")
        .doesNotThrowAnyException();
  }

  @Test
  void pausedLeaderGetsMoreTimeToStepDown() {
    runHeartbeatRounds(30, 1, 2);
    group.protocol.persistence().paused(0, group.simulation.now() + 3_000_000_000L);
    group.simulation.run(Duration.ofSeconds(3));

    assertThatCode(() -> runHeartbeatRounds(11, 1, 0)).doesNotThrowAnyException();
  }

  @Test
  void readMayBeServedOnlyIfAQuorumRepliedAfterItWasRequested() {
    runHeartbeatRounds(3, 1, 4);
    long askedAt = group.simulation.now() + 1;
    runHeartbeatRounds(1, 1, 1);
    assertViolation("READ_CONFIRMED", () -> checks.checkRead(0, askedAt));

    checks.received(
        2, 0, false, new Message.HeartbeatReply(Names.id(2), 1, 1, 1, 0, false, 0, false));

    assertThatCode(() -> checks.checkRead(0, askedAt)).doesNotThrowAnyException();
  }
}
