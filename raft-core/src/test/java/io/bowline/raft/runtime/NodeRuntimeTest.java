package io.bowline.raft.runtime;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.observe.NodeEventListener;
import io.bowline.raft.storage.directory.Fixture;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests a node's events, metrics and shutdown by running its stages manually. */
class NodeRuntimeTest {
  private final ManualEnvironment world = new ManualEnvironment();
  private final ManualNode node = ManualNode.leading(world);

  NodeRuntimeTest() throws StorageException {}

  @Test
  void aLifeIsToldFromStartToEnd() {
    assertThat(node.told)
        .containsSubsequence(
            "group opened", "members 1", "LEADER 1", "health true", "serving true");
    node.told.clear();

    node.close();
    node.close();

    assertThat(node.told)
        .containsExactly("group closed", "FOLLOWER 1", "health false", "serving false");
    assertThat(node.metrics.closes).isOne();
    assertThat(node.runtime.haltedBecause()).isNull();
    assertThat(node.runtime.isStill()).isTrue();
    assertThat(world.disk.open()).isZero();
  }

  @Test
  void noTimerOutlivesTheNode() {
    world.standing.add(Stage.APPLY);
    node.propose(1);
    world.immediate.add(Stage.CALLBACK);
    world.pass(60 * MILLI);

    CompletableFuture<?> closed = node.runtime.close(0);
    world.run();

    assertThat(closed).isCompleted();
    assertThat(world.timers()).isZero();
  }

  @Test
  void figuresSayWhatWasDone() {
    node.offer(60);
    node.propose(160);

    assertThat(node.metrics.values)
        .containsEntry("bowline.founding.complete", 1L)
        .containsEntry("bowline.term", 1L)
        .containsEntry("bowline.proposals.appended.total", 2L)
        .containsEntry("bowline.apply.commands.total", 2L)
        .containsEntry("bowline.commit.index", 3L)
        .containsEntry("bowline.apply.index", 3L)
        .containsEntry("bowline.log.written.bytes", 340L)
        .containsEntry("bowline.log.cache.bytes", 340L)
        .containsEntry("bowline.log.fsync.seconds", 0L)
        .containsEntry("bowline.sessions.open", 0L)
        .containsEntry("bowline.log.bytes", node.runtime.logBytes());
    assertThat(node.runtime.logBytes()).as("header and two blocks").isEqualTo(3 * 512);
  }

  @Test
  void figuresSayWhatWaitsAndAreToldOnlyWhenTheyChange() {
    world.standing.add(Stage.APPLY);
    node.offerRead();
    node.offer(60);
    node.propose(60);
    assertThat(node.metrics.values)
        .containsEntry("bowline.waiting.proposals", 2L)
        .containsEntry("bowline.waiting.reads", 1L)
        .containsEntry("bowline.waiting.bytes", 264L);

    world.standing.clear();
    world.pass(SECOND);
    int calls = node.metrics.calls;
    world.pass(SECOND);

    assertThat(node.metrics.values).containsEntry("bowline.waiting.bytes", 0L);
    assertThat(node.metrics.calls).isEqualTo(calls);
  }

  @Test
  void messagesOverTheBoundAreDroppedAndCounted() {
    Message late = new Message.VoteReply(Fixture.OTHER.id(), 0, false);
    for (int round = 0; round < 2; round++) {
      for (int i = 0; i < ManualNode.CONFIG.maxMailboxMessages() + 3; i++) {
        node.runtime.received(late, Fixture.OTHER.incarnation());
      }
      world.pass(SECOND);
    }

    assertThat(node.metrics.values).containsEntry("bowline.messages.dropped.total", 6L);
  }

  @Test
  void aSecondLeaderOfTheTermLosesItsStreams() {
    node.runtime.received(
        new Message.Heartbeat(Fixture.OTHER.id(), 1, 1, 1, 0, 0), Fixture.OTHER.incarnation());
    world.run();

    assertThat(node.told).endsWith("reset n2");
  }

  @Test
  void aProposalThatWaitedPastItsDeadlineIsNeverAppended() {
    node.offer(1);
    world.pause(5 * SECOND);
    world.pass(SECOND);

    assertThat(node.outcomes).singleElement().isInstanceOf(Refusal.TimedOut.class);
    assertThat(node.machine.count).isZero();
    assertThat(node.metrics.values).containsEntry("bowline.waiting.bytes", 0L);
  }

  @Test
  void eachCallEndsAtItsOwnDeadlineWhileApplyStands() {
    world.standing.add(Stage.APPLY);
    node.propose(1);
    world.pass(SECOND);
    node.offerRead();
    world.pass(SECOND);
    node.offerRead();
    world.pass(SECOND);
    node.propose(1);
    world.pass(SECOND + MILLI);

    for (int ended = 0; ended <= 4; ended++) {
      assertThat(node.outcomes).hasSize(ended);
      world.pass(SECOND);
    }
  }

  @Test
  void theEndTellsEachCallWhatIsCertain() {
    world.standing.add(Stage.APPLY);
    node.propose(1);
    node.offerRead();
    world.run();
    node.offer(1);
    node.offerRead();

    node.close();
    node.offer(1);
    node.offerRead();

    assertThat(node.outcomes.get(0)).asString().startsWith("unknown: the node was closed");
    assertThat(node.outcomes.subList(1, node.outcomes.size()))
        .hasSize(5)
        .hasOnlyElementsOfType(Refusal.Closed.class);
    assertThat(node.metrics.values).containsEntry("bowline.proposals.refused.total", 1L);
  }

  @Test
  void aNodeThatIsNotClosedYetSaysWhy() {
    world.standing.add(Stage.LOG);
    CompletableFuture<?> closed = node.runtime.close(0);
    assertThat(node.runtime.view())
        .isEqualTo(new NodeEventListener.LeaderView(NodeRole.FOLLOWER, 1, null, null));
    world.pass(SECOND);
    assertThat(node.runtime.unclosed()).isEqualTo("its log is not closed yet");
    assertThat(node.runtime.isStill()).isFalse();
    assertThat(node.runtime.released()).isNotDone();

    world.standing.clear();
    world.run();

    assertThat(closed).isCompleted();
    assertThat(node.runtime.unclosed()).isNull();
  }

  @Test
  void aClosedNodeIsNotStillWhileAnythingOfItWaits() {
    node.close();
    GuardedEnvironment own = node.setup.world();

    for (Runnable begins :
        List.<Runnable>of(
            () -> node.runtime.status(status -> {}),
            () -> own.executor(Stage.BACKGROUND).execute(() -> {}),
            () -> own.schedule(world.nanoTime() + 1, () -> {}),
            () -> node.runtime.callbacks().execute(() -> {}))) {
      begins.run();
      assertThat(node.runtime.isStill()).isFalse();
      world.pass(SECOND);
      assertThat(node.runtime.isStill()).isTrue();
    }
  }

  @Test
  void aMachineThatThrowsIsCalledNoMoreAndTheIndexIsNamed() {
    node.machine.inApply =
        () -> {
          if (node.machine.count == 1) {
            throw new IllegalStateException("broken");
          }
        };
    node.offer(1);
    node.propose(1);

    assertThat(node.runtime.haltedBecause()).contains("index 3 threw", "fix the state machine");
    assertThat(node.outcomes)
        .hasSize(2)
        .allMatch(outcome -> outcome.toString().startsWith("unknown: the state machine threw"));
    assertThat(node.told).endsWith("halted");
  }

  @Test
  void memoryThatRunsOutInForeignCodeEndsTheNodeAndNothingElseDoes() {
    node.runtime.threw("a codec", new StackOverflowError());
    assertThat(node.runtime.haltedBecause()).isNull();

    node.runtime.threw("a codec", new OutOfMemoryError("heap"));

    assertThat(node.runtime.haltedBecause()).contains("out of memory", "heap");
  }

  @Test
  void aStageThatIsRefusedAsksAgainAfterAPause() {
    world.refusing.add(Stage.LOG);
    node.propose(1);
    world.refusing.clear();

    world.pass(9 * MILLI);
    assertThat(node.outcomes).isEmpty();
    world.pass(MILLI);
    assertThat(node.outcomes).containsExactly("committed 2");
  }

  @Test
  void aTurnOfTheRaftStageIsBoundedInItemsAndInBytes() {
    for (int i = 0; i < 1_500; i++) {
      node.offer(1);
    }
    world.waiting(Stage.RAFT).remove().run();
    assertThat(node.metrics.values.get("bowline.proposals.appended.total"))
        .isBetween(1_000L, 1_100L);
    world.run();

    for (int i = 0; i < 6; i++) {
      node.offer(1 << 20);
    }
    world.waiting(Stage.RAFT).remove().run();
    assertThat(node.metrics.values).containsEntry("bowline.proposals.appended.total", 1_504L);
  }

  @Test
  void healthFollowsAStateMachineThatStandsAndGoesOn() {
    world.pass(30 * MILLI); // between two heartbeats
    world.standing.add(Stage.APPLY);
    node.propose(1);
    node.told.clear();

    world.pass(SECOND - 1);
    assertThat(node.told).isEmpty();
    world.pass(1);
    assertThat(node.told).containsExactly("health false", "serving false");
    world.standing.clear();
    world.run();
    assertThat(node.told).endsWith("serving true");
  }

  @Test
  void aProposalOfTheLastTurnIsRefusedAndCountedOnce() {
    node.offer(1);
    node.runtime.mailbox().execute(() -> node.runtime.halt("a test", null));
    world.run();

    assertThat(node.outcomes).singleElement().isInstanceOf(Refusal.Closed.class);
    assertThat(node.metrics.values).containsEntry("bowline.proposals.refused.total", 1L);
  }

  @Test
  void aNodeThatWaitsForItsFoundingWakesOnceAMinuteToSaySo() throws StorageException {
    ManualNode waiting = new ManualNode(new ManualEnvironment(), Fixture.INITIAL);
    waiting.runtime.start();
    waiting.world.run();

    for (int minute = 0; minute < 2; minute++) {
      assertThat(waiting.world.untilNextTimer()).isEqualTo(60 * SECOND);
      waiting.world.pass(60 * SECOND);
    }
    assertThat(waiting.metrics.values).containsEntry("bowline.founding.complete", 0L);
    waiting.close();
    assertThat(waiting.world.timers()).isZero();
  }

  /** The node starts accepting requests just before the Raft stage receives the core. */
  @Test
  void aReadThatComesBeforeTheCoreIsRefusedAndHoldsNothing() throws StorageException {
    ManualNode fresh = new ManualNode(new ManualEnvironment());

    assertThat(fresh.runtime.mailbox().offer(new Mailbox.Queries(List.of(fresh.query())))).isNull();
    fresh.runtime.loop().wake();
    fresh.world.run();

    assertThat(fresh.outcomes).containsExactly(new Refusal.NotLeader());
    assertThat(fresh.runtime.admission().pendingReads()).isZero();
  }

  @Test
  void outcomesAreToldOnTheCallbackStageAndNowhereElse() {
    world.standing.add(Stage.CALLBACK);
    node.propose(1);
    node.offerRead();
    world.run();
    assertThat(node.outcomes).isEmpty();

    world.standing.clear();
    world.run();

    assertThat(node.outcomes).containsExactly("committed 2", "read 2");
  }

  @Test
  void theLastStatusOfALeaderWhoseWriteFailedSaysThatItLeadsNoMore() throws StorageException {
    ManualNode failing = ManualNode.leading(new ManualEnvironment());
    failing.world.files.failForce(1);
    failing.propose(1);

    List<NodeRole> roles = new ArrayList<>();
    failing.runtime.status(status -> roles.add(status.role()));
    failing.world.run();
    assertThat(roles).containsExactly(NodeRole.FOLLOWER);
  }
}
