package io.bowline.raft.runtime;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.request.Query;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests when a leader waits for more callers. A paused log stage sets the length of a round.
class BatchLingerTest {
  private static final int CALLERS = 64;
  private static final long FAST_ROUND = MILLI / 10;

  private final ManualEnvironment environment = new ManualEnvironment();
  private ManuallySteppedNode node;

  @BeforeEach
  void startLeader() throws StorageException {
    node = ManuallySteppedNode.startLeader(environment);
  }

  private void runRounds(int count, int callers, long nanos) {
    for (int round = 0; round < count; round++) {
      environment.paused.add(Stage.LOG);
      for (int i = 0; i < callers; i++) {
        node.offer(1);
      }
      environment.advance(nanos);
      environment.paused.clear();
      environment.run();
    }
    node.outcomes.clear();
  }

  private void makeRoundsQueue(int callers) {
    runRounds(1, callers, FAST_ROUND);
    runRounds(20, callers, MILLI);
  }

  @Test
  void waitsForHalfOfTheCallersWhileRoundsQueue() {
    makeRoundsQueue(CALLERS);

    for (int i = 1; i < CALLERS / 2; i++) {
      node.propose(1);
    }
    assertThat(node.outcomes).isEmpty();

    node.propose(1);
    assertThat(node.outcomes).hasSize(CALLERS / 2).allMatch(BatchLingerTest::isCommitted);
  }

  @Test
  void waitsAtMostTwoRoundsAndStopsSoonAfterTheCallersLeave() {
    makeRoundsQueue(CALLERS);
    int delayed = 0;

    for (int call = 1; call <= 10; call++) {
      node.propose(1);
      delayed += call - node.outcomes.size();
      environment.advance(2 * MILLI);
      assertThat(node.outcomes).hasSize(call);
    }

    assertThat(delayed).isBetween(1, 3);
  }

  @Test
  void waitsAtMostAMillisecondOnASlowDiskWithJitter() {
    runRounds(1, CALLERS, MILLI);
    runRounds(20, CALLERS, 5 * MILLI);
    node.propose(1);
    assertThat(node.outcomes).isEmpty();

    environment.advance(MILLI);

    assertThat(node.outcomes).singleElement().matches(BatchLingerTest::isCommitted);
  }

  @Test
  void doesNotWaitIfAllRoundsAreSlow() {
    runRounds(20, CALLERS, MILLI);

    node.propose(1);

    assertThat(node.outcomes).singleElement().matches(BatchLingerTest::isCommitted);
  }

  @Test
  void doesNotWaitForFewCallers() {
    makeRoundsQueue(CALLERS / 2);

    node.propose(1);

    assertThat(node.outcomes).singleElement().matches(BatchLingerTest::isCommitted);
  }

  @Test
  void readInAnotherModeDoesNotWait() {
    makeRoundsQueue(CALLERS);
    node.propose(1);
    Query atAnyMember =
        new Query(ReadMode.anyMember(), 0, environment.nanoTime() + 100 * MILLI, null) {
          @Override
          protected Answer run(long lastApplied) {
            return new Answer(() -> node.outcomes.add("read"), 0);
          }

          @Override
          protected void refused(Refusal refusal) {
            node.outcomes.add(refusal);
          }
        };

    assertThat(node.runtime.read(List.of(atAnyMember), false)).isNull();
    environment.run();

    assertThat(node.outcomes).contains("read");
  }

  @Test
  void closeEndsTheWaitingCalls() {
    makeRoundsQueue(CALLERS);
    node.propose(1);
    node.propose(1);

    var closed = node.runtime.close(0);
    environment.run();

    assertThat(closed).isCompleted();
    assertThat(node.outcomes).hasSize(2);
  }

  private static boolean isCommitted(Object outcome) {
    return outcome.toString().startsWith("committed");
  }
}
