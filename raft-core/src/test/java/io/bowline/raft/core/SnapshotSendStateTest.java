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
  void failedChunkIsRetriedAfterReplyOrReconnect() {
    sending.onSendRequested();
    sending.onSendFailed(100);
    assertThat(sending.maySend(100)).as("the follower has not replied").isFalse();

    sending.onFollowerAlive(100, 10);
    assertThat(sending.maySend(99)).isFalse();
    assertThat(sending.maySend(100)).isTrue();

    sending.onSendRequested();
    sending.onSendFailed(200);
    sending.onReconnected();
    assertThat(sending.maySend(101)).as("the connection is new").isTrue();
  }

  /** Models a follower with a full disk. */
  @Test
  void unacknowledgedChunkIsResentWithBackoff() {
    SnapshotId snapshot = new SnapshotId(7, 1);
    List<Long> sentAt = new ArrayList<>();
    for (long now = 0; now < 1_000; now += 10) {
      sending.onFollowerAlive(now, 30);
      if (sending.maySend(now)) {
        sending.onSent(snapshot, now);
        sentAt.add(now);
      }
    }
    assertThat(sentAt).containsExactly(0L, 30L, 90L, 210L, 450L, 690L, 930L);

    sending.onReply(snapshot, 100);
    sending.onSent(snapshot, 1_000);
    sending.onFollowerAlive(1_030, 30);
    assertThat(sending.maySend(1_030)).as("progress resets the backoff").isTrue();
  }
}
