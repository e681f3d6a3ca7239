package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.LogShape;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests for how long a replica declines leadership.
class LeadershipWillingnessTest {
  private static final NodeId SELF = NodeId.of("n1");
  private static final Incarnation INCARNATION = new Incarnation(0, 1);

  private final CoreState state =
      new CoreState(
          TestNode.config(SELF, INCARNATION),
          new Ballot(1, null),
          new LogShape(EntryId.ZERO, List.of(), List.of(), 0),
          Membership.of(Member.voter(SELF, "n1:1").withIncarnation(INCARNATION)),
          null,
          () -> 0);
  private final LeadershipWillingness willingness = state.willingness;

  @BeforeEach
  void startClock() {
    state.beginStep(0, new ArrayList<>());
  }

  private void advance(int timeouts) {
    state.beginStep(
        state.now() + timeouts * state.config.electionTimeoutNanos(), new ArrayList<>());
  }

  private int failAndMeasurePenalty() {
    willingness.onFailedAsLeader();
    int timeouts = 0;
    for (; willingness.reportInHeartbeatReply(); timeouts++) {
      assertThat(willingness.isLastReportFinal()).isFalse();
      advance(1);
    }
    return timeouts;
  }

  @Test
  void penaltyDoublesUpToALimitAndIsForgottenLater() {
    assertThat(Stream.generate(this::failAndMeasurePenalty).limit(7))
        .containsExactly(20, 40, 80, 160, 320, 640, 640);
    advance(640);
    assertThat(failAndMeasurePenalty()).isEqualTo(20);
  }

  @Test
  void undrainEndsAPenalty() {
    willingness.onFailedAsLeader();
    willingness.setDrained(false);
    assertThat(willingness.reportInHeartbeatReply()).isFalse();
  }

  @Test
  void heartbeatsMayStopOnlyAfterTheLeaderWasToldOfADrain() {
    willingness.setDrained(true);
    assertThat(willingness.isLastReportFinal()).isFalse();
    assertThat(willingness.reportInHeartbeatReply()).isTrue();
    assertThat(willingness.isLastReportFinal()).isTrue();
  }
}
