package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotId;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when a follower's send window counts as stalled, and which state a reconnection resets. */
class FollowerProgressTest {
  private static final long PATIENCE = 300;

  private final FollowerProgress peer =
      new FollowerProgress(ScenarioWorld.peerOf(NodeId.of("n2")), 1, 1, 1_000);

  private void sends(long lastIndex, long now) {
    peer.ask();
    peer.sent(lastIndex, 10, now);
  }

  private void stallsAt(long time) {
    assertThat(peer.isStalled(time - 1, PATIENCE)).isFalse();
    assertThat(peer.isStalled(time, PATIENCE)).isTrue();
  }

  @Test
  void patienceRunsFromTheFirstSendOrTheLastAnswerThatMovedTheWindow() {
    peer.matched(0, 1_000);
    assertThat(peer.isStalled(9_000, PATIENCE)).isFalse();
    sends(1, 2_000);
    sends(2, 2_100);
    stallsAt(2_300);

    peer.matched(1, 2_200);
    peer.matched(1, 2_400);

    stallsAt(2_500);
  }

  @Test
  void patienceDoublesThreeTimesAndBeginsAnewWithAMatchOrAConnection() {
    for (long times : new long[] {1, 2, 4, 8, 8}) {
      sends(1, 2_000);
      stallsAt(2_000 + times * PATIENCE);
      peer.windowLost();
    }
    peer.matched(1, 3_000);
    sends(2, 3_000);
    stallsAt(3_300);

    peer.windowLost();
    peer.open(2, 3, 4_000);
    sends(2, 4_000);
    stallsAt(4_300);
  }

  @Test
  void aLateAnswerTakesNeitherRoundNorContactBack() {
    assertThat(peer.answeredOrOpenedAt()).isEqualTo(1_000);
    peer.answeredRound(5, 1, 1_500, 1_600);
    peer.answeredRound(4, 1, 1_400, 1_700);
    assertThat(List.of(peer.round(), peer.contact(), peer.answeredOrOpenedAt()))
        .containsExactly(5L, 1_500L, 1_700L);

    peer.open(2, 1, 2_000);

    assertThat(List.of(peer.round(), peer.contact(), peer.answeredOrOpenedAt()))
        .containsExactly(0L, 1_500L, 2_000L);
  }

  @Test
  void aNewConnectionEndsEachWaitForAPartOfASnapshot() {
    SnapshotSendState part = peer.snapshot();
    for (Runnable waits :
        List.<Runnable>of(
            part::ask, () -> part.sent(new SnapshotId(1, 1), 1_000), () -> part.failed(5_000))) {
      waits.run();
      assertThat(part.maySend(1_000)).isFalse();
      peer.open(peer.replication() + 1, 1, 1_000);
      assertThat(part.maySend(1_000)).isTrue();
    }
  }
}
