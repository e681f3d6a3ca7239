package io.bowline.raft.runtime;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static io.bowline.raft.storage.directory.StorageFixture.OTHER;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.storage.directory.StorageFixture;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests reads that reach a leader of two voters while the round of an earlier read is open. */
class ReadWakeupTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private ManuallySteppedNode node;

  @BeforeEach
  void electLeaderAndStartARound() throws Exception {
    StorageFixture.bootstrap(environment.disk, StorageFixture.SMALL).close();
    node = new ManuallySteppedNode(environment);
    node.runtime.start();
    for (int i = 0; i < 30 && node.sent.isEmpty(); i++) {
      environment.advance(100 * MILLI);
    }
    receive(new Message.PreVoteReply(OTHER.id(), 1, true));
    receive(new Message.VoteReply(OTHER.id(), 1, true));
    assertThat(node.runtime.view().role()).isEqualTo(NodeRole.LEADER);
    answerRound();
    int replication = lastSent(Message.AppendEntries.class).replication();
    receive(new Message.AppendReply(OTHER.id(), 1, replication, true, 1, 1, List.of()));
    // Let the timers of the election and its entry expire, because each would run the loop.
    for (int i = 0; i < 30; i++) {
      environment.advance(100 * MILLI);
      answerRound();
    }
    node.offerRead();
    environment.run();
    assertThat(node.outcomes).isEmpty();
    assertThat(environment.untilNextTimer()).isEqualTo(100 * MILLI);
  }

  private void receive(Message message) {
    node.runtime.onMessage(message, OTHER.incarnation());
    environment.run();
  }

  private <M> M lastSent(Class<M> type) {
    return node.sent.stream()
        .filter(type::isInstance)
        .map(type::cast)
        .reduce((a, b) -> b)
        .orElseThrow();
  }

  private void answerRound() {
    Message.Heartbeat sent = lastSent(Message.Heartbeat.class);
    receive(
        new Message.HeartbeatReply(
            OTHER.id(), 1, sent.replication(), sent.round(), 0, false, 0, false));
  }

  private boolean isLoopAwake() {
    return !environment.queuedTasks(Stage.RAFT).isEmpty();
  }

  @Test
  void readWaitsWithoutAWakeupAndIsConfirmedByTheNextRound() {
    node.offerRead();
    assertThat(isLoopAwake()).isFalse();

    answerRound();
    assertThat(node.outcomes).containsExactly("read 1");
    answerRound();
    assertThat(node.outcomes).containsExactly("read 1", "read 1");

    node.offerRead();
    assertThat(isLoopAwake()).isTrue();
  }

  @Test
  void nextHeartbeatConfirmsTheReadIfTheAnswerIsLost() {
    node.offerRead();

    environment.advance(100 * MILLI);
    answerRound();

    assertThat(node.outcomes).containsExactly("read 1", "read 1");
  }

  @Test
  void readsExpireOnTimeIfEveryAnswerIsLost() {
    for (long timeout : new long[] {20 * MILLI, 120 * MILLI}) {
      node.runtime.read(List.of(node.query(ReadMode.linearizable(), timeout)), false);
      environment.run();
    }

    environment.advance(20 * MILLI);
    assertThat(node.outcomes).hasSize(1);
    environment.advance(100 * MILLI);
    assertThat(node.outcomes).hasSize(2).hasOnlyElementsOfType(Refusal.TimedOut.class);
  }

  @Test
  void readWakesTheLoopOnceItCanStartItsOwnRound() {
    environment.advance(10 * MILLI);

    node.offerRead();

    assertThat(isLoopAwake()).isTrue();
  }

  @Test
  void readThatMayNeedNoRoundWakesTheLoop() {
    node.runtime.read(List.of(node.query(ReadMode.lease(), SECOND)), false);

    assertThat(isLoopAwake()).isTrue();
  }

  @Test
  void fullBatchOfReadsWakesTheLoop() {
    for (int i = 0; i < 64; i++) {
      node.offerRead();
    }

    assertThat(isLoopAwake()).isTrue();
  }

  @Test
  void closeRefusesAReadThatDidNotWakeTheLoop() {
    node.offerRead();

    node.close();

    assertThat(node.outcomes).hasSize(2).hasOnlyElementsOfType(Refusal.class);
  }
}
