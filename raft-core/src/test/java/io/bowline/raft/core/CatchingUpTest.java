package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import org.junit.jupiter.api.Test;

/** thesis §4.2.1: when a learner may become a voter, while the log grows all the time. */
class CatchingUpTest {
  private static final long TIMEOUT = 100;

  private final FollowerProgress learner =
      new FollowerProgress(ScenarioWorld.peerOf(NodeId.of("n4")), 1, 1, 0);

  @Test
  void whoHasWithinATimeoutWhatThereWasIsCaughtUp() {
    learner.aims(10, 0);
    assertThat(learner.isCaughtUp(10, 10, TIMEOUT)).as("it has nothing").isFalse();

    learner.matched(10, 50);
    learner.says(10, false);
    learner.aims(20, 50);

    assertThat(learner.isCaughtUp(20, 60, TIMEOUT)).as("10 of 20, in half of the time").isTrue();
    assertThat(learner.isCaughtUp(20, 60, 40)).as("too slow for that").isFalse();
    assertThat(learner.isCaughtUp(40, 151, TIMEOUT)).as("it has stopped since").isFalse();
  }

  @Test
  void whoHasAllIsCaughtUpThoughNobodyWrites() {
    learner.matched(10, 50);
    assertThat(learner.isCaughtUp(10, 1_000, TIMEOUT)).as("it has applied nothing").isFalse();
    learner.says(10, false);

    assertThat(learner.isCaughtUp(10, 1_000, TIMEOUT)).isTrue();
  }
}
