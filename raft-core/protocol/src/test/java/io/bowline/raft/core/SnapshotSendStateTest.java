package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.protocol.SnapshotId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests when the next snapshot chunk may be sent to a follower.
class SnapshotSendStateTest {
  private static final long LIMIT = 1_000;

  private final SnapshotSendState sending = new SnapshotSendState();

  private void send(SnapshotId snapshot, long now) {
    sending.onSendRequested();
    sending.onSent(snapshot, 100, 10_000, now);
  }

  /// The send window reopens only after an idle round trip, so this would block replication.
  @Test
  void chunksDoNotStayInFlightAfterTheTransferHasEnded() {
    SnapshotId snapshot = new SnapshotId(7, 1);
    send(snapshot, 0);
    sending.onReply(snapshot, 100, LIMIT, 10);
    send(snapshot, 10);
    assertThat(sending.isIdleSince(20)).isFalse();

    sending.onFollowerAlive(40, 40, 30);
    sending.onFollowerAlive(100, 100, 30);

    assertThat(sending.isIdleSince(100)).isTrue();
  }

  @Test
  void failedChunkIsRetriedAfterReplyOrReconnect() {
    sending.onSendRequested();
    sending.onSendFailed(100);
    assertThat(sending.maySend(100, LIMIT)).as("the follower has not replied").isFalse();

    sending.onFollowerAlive(100, 100, 10);
    assertThat(sending.maySend(99, LIMIT)).isFalse();
    assertThat(sending.maySend(100, LIMIT)).isTrue();

    sending.onSendRequested();
    sending.onSendFailed(200);
    sending.onReconnected(100);
    assertThat(sending.maySend(101, LIMIT)).as("the connection is new").isTrue();
  }

  /// Models a follower with a full disk.
  @Test
  void unacknowledgedChunkIsResentWithBackoff() {
    SnapshotId snapshot = new SnapshotId(7, 1);
    List<Long> sentAt = new ArrayList<>();
    for (long now = 0; now < 1_000; now += 10) {
      sending.onFollowerAlive(now, now, 30);
      if (sending.maySend(now, LIMIT)) {
        send(snapshot, now);
        sentAt.add(now);
      }
    }
    assertThat(sentAt).containsExactly(0L, 30L, 90L, 210L, 450L, 690L, 930L);

    sending.onReply(snapshot, 100, 0, 1_000);
    send(snapshot, 1_000);
    sending.onFollowerAlive(1_030, 1_030, 30);
    assertThat(sending.maySend(1_030, LIMIT)).as("progress resets the backoff").isTrue();
  }
}
