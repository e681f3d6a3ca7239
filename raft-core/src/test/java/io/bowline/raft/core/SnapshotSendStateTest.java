package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.SnapshotId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when the next snapshot chunk may be sent to a follower. */
class SnapshotSendStateTest {
  private final SnapshotSendState sending = new SnapshotSendState();

  @Test
  void aPartThatDidNotLeaveWaitsForAnAnswerOrForAnotherConnection() {
    sending.ask();
    sending.failed(100);
    assertThat(sending.maySend(100)).as("the follower has not replied").isFalse();

    sending.alive(100, 10);
    assertThat(sending.maySend(99)).isFalse();
    assertThat(sending.maySend(100)).isTrue();

    sending.ask();
    sending.failed(200);
    sending.interrupted();
    assertThat(sending.maySend(101)).as("the connection is new").isTrue();
  }

  /** Models a follower with a full disk. */
  @Test
  void aPeerThatKeepsNoPartGetsItAgainAfterGrowingPauses() {
    SnapshotId snapshot = new SnapshotId(7, 1);
    List<Long> sentAt = new ArrayList<>();
    for (long now = 0; now < 1_000; now += 10) {
      sending.alive(now, 30);
      if (sending.maySend(now)) {
        sending.sent(snapshot, now);
        sentAt.add(now);
      }
    }
    assertThat(sentAt).containsExactly(0L, 30L, 90L, 210L, 450L, 690L, 930L);

    sending.has(snapshot, 100);
    sending.sent(snapshot, 1_000);
    sending.alive(1_030, 30);
    assertThat(sending.maySend(1_030)).as("progress resets the backoff").isTrue();
  }
}
