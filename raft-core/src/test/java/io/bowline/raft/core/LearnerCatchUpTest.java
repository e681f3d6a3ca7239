package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import org.junit.jupiter.api.Test;

/**
 * Tests when a learner counts as caught up while the leader's log keeps growing (thesis §4.2.1).
 */
class LearnerCatchUpTest {
  private static final long TIMEOUT = 100;

  private final FollowerProgress learner =
      new FollowerProgress(ScenarioCoreHarness.peerOf(NodeId.of("n4")), 1, 1, 0);

  @Test
  void learnerIsCaughtUpOnceItFinishesACatchUpRoundWithinTheTimeout() {
    learner.advanceCatchUpRound(10, 0);
    assertThat(learner.isCaughtUp(10, 10, TIMEOUT)).as("the learner has no entries").isFalse();

    learner.onMatched(10, 50);
    learner.updateCondition(10, false);
    learner.advanceCatchUpRound(20, 50);

    assertThat(learner.isCaughtUp(20, 60, TIMEOUT)).as("the round took half the timeout").isTrue();
    assertThat(learner.isCaughtUp(20, 60, 40)).as("the round exceeded the timeout").isFalse();
    assertThat(learner.isCaughtUp(40, 151, TIMEOUT)).as("the learner has stalled since").isFalse();
  }

  @Test
  void learnerIsCaughtUpOnceItHasAppliedALogThatIsNotGrowing() {
    learner.onMatched(10, 50);
    assertThat(learner.isCaughtUp(10, 1_000, TIMEOUT))
        .as("the learner has applied nothing")
        .isFalse();
    learner.updateCondition(10, false);

    assertThat(learner.isCaughtUp(10, 1_000, TIMEOUT)).isTrue();
  }
}
