package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.SnapshotId;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests when the leader considers its unacknowledged batches to a follower overdue, and which of
/// its state for that follower a reconnection resets.
class FollowerProgressTest {
  private static final long TIMEOUT = 300;

  private final FollowerProgress peer =
      new FollowerProgress(ScenarioCoreHarness.peerOf(NodeId.of("n2")), 1, 1, 1_000);

  private void send(long lastIndex, long now) {
    peer.onSendRequested();
    peer.onSent(lastIndex, 10, now);
  }

  private void assertStallsAt(long time) {
    assertThat(peer.isStalled(time - 1, TIMEOUT)).isFalse();
    assertThat(peer.isStalled(time, TIMEOUT)).isTrue();
  }

  @Test
  void retransmitTimeoutCountsFromFirstSendOrLatestAcknowledgement() {
    peer.onMatched(0, 1_000);
    assertThat(peer.isStalled(9_000, TIMEOUT)).isFalse();
    send(1, 2_000);
    send(2, 2_100);
    assertStallsAt(2_300);

    peer.onMatched(1, 2_200);
    peer.onMatched(1, 2_400);

    assertStallsAt(2_500);
  }

  @Test
  void onlyAnOverdueBatchAboveTheWindowIsReportedAsSlowAndOnlyOnce() {
    peer.onMatched(0, 1_000);
    send(1, 2_000);
    assertThat(peer.takeSlowEntryBytes(2_000)).isZero();
    peer.onMatched(1, 2_100);
    peer.onSendRequested();
    peer.onSent(2, 4_000_000, 3_000);

    assertThat(peer.takeSlowEntryBytes(2_999)).isZero();
    assertThat(peer.takeSlowEntryBytes(3_000)).isEqualTo(4_000_000);
    assertThat(peer.takeSlowEntryBytes(3_000)).isZero();
  }

  @Test
  void retransmitTimeoutDoublesUpToThreeTimesAndResetsOnAckOrReconnect() {
    for (long times : new long[] {1, 2, 4, 8, 8}) {
      send(1, 2_000);
      assertStallsAt(2_000 + times * TIMEOUT);
      peer.onWindowLost();
    }
    peer.onMatched(1, 3_000);
    send(2, 3_000);
    assertStallsAt(3_300);

    peer.onWindowLost();
    peer.startStream(2, 3, 4_000);
    send(2, 4_000);
    assertStallsAt(4_300);
  }

  @Test
  void lateHeartbeatReplyDoesNotMoveAcknowledgedRoundOrContactTimeBack() {
    assertThat(peer.silentSince()).isEqualTo(1_000);
    peer.onHeartbeatReply(5, 1, 1_500, 1_600);
    peer.onHeartbeatReply(4, 1, 1_400, 1_700);
    assertThat(List.of(peer.round(), peer.lastContact(), peer.silentSince()))
        .containsExactly(5L, 1_500L, 1_700L);

    peer.startStream(2, 1, 2_000);

    assertThat(List.of(peer.round(), peer.lastContact(), peer.silentSince()))
        .containsExactly(0L, 1_500L, 2_000L);
  }

  @Test
  void reconnectAllowsNextSnapshotChunkImmediately() {
    SnapshotSendState part = peer.snapshot();
    for (Runnable waits :
        List.<Runnable>of(
            part::onSendRequested,
            () -> part.onSent(new SnapshotId(1, 1), 10, 100, 1_000),
            () -> part.onSendFailed(5_000))) {
      waits.run();
      assertThat(part.maySend(1_000, 100)).isFalse();
      peer.startStream(peer.streamId() + 1, 1, 1_000);
      assertThat(part.maySend(1_000, 100)).isTrue();
    }
  }

  private static FollowerProgress reconnectedAfterAcknowledging(long index) {
    Peer peer = new Peer(NodeId.of("n2"), new Incarnation(1, 2));
    FollowerProgress follower = new FollowerProgress(peer, 1, index + 1, 0);
    follower.onMatched(index, 0);
    follower.startStream(2, index + 10, 0);
    return follower;
  }

  @Test
  void rejectionOfAnEntryAcknowledgedOnAnEarlierStreamProvesALossOnce() {
    FollowerProgress follower = reconnectedAfterAcknowledging(10);

    assertThat(follower.takeProvenLoss(10, 4, 0)).isEqualTo(10);
    assertThat(follower.takeProvenLoss(10, 4, 0)).isZero();
    assertThat(follower.condition(0)).extracting("lostUpTo").isEqualTo(10L);
    assertThat(follower.condition(Duration.ofDays(1).toNanos()))
        .extracting("lostUpTo")
        .isEqualTo(0L);
  }

  @Test
  void rejectionThatAnAcknowledgementOvertookProvesNothing() {
    FollowerProgress follower = reconnectedAfterAcknowledging(10);
    follower.onMatched(15, 0);

    assertThat(follower.takeProvenLoss(12, 10, 0)).isZero();
  }
}
