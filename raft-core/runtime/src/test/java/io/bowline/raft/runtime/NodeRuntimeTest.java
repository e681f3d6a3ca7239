package io.bowline.raft.runtime;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.observe.NodeEventListener;
import io.bowline.raft.storage.directory.StorageFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests a node's events, metrics and shutdown by running its stages manually.
class NodeRuntimeTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private final ManuallySteppedNode node = ManuallySteppedNode.startLeader(environment);

  NodeRuntimeTest() throws StorageException {}

  @Test
  void reportsLifecycleEventsFromStartToClose() {
    assertThat(node.events)
        .containsSubsequence(
            "group opened", "members 1", "LEADER 1", "health true", "serving true");
    node.events.clear();

    node.close();
    node.close();

    assertThat(node.events)
        .containsExactly("group closed", "FOLLOWER 1", "health false", "serving false");
    assertThat(node.metrics.closes).isOne();
    assertThat(node.runtime.haltedBecause()).isNull();
    assertThat(node.runtime.isIdle()).isTrue();
    assertThat(environment.disk.open()).isZero();
  }

  @Test
  void metricsShowLeadership() {
    assertThat(node.metrics.values)
        .containsEntry("bowline.leading", 1L)
        .containsEntry("bowline.leader.known", 1L);
  }

  @Test
  void haltsIfItsBootstrapStateCannotBeWritten() throws StorageException {
    ManualEnvironment failing = new ManualEnvironment();
    ManuallySteppedNode fresh = new ManuallySteppedNode(failing);
    failing.files.failFsync(1);

    fresh.runtime.start();
    failing.advance(MILLI);

    assertThat(fresh.events).contains("halted");
    assertThat(fresh.runtime.haltedBecause()).asString().contains("the file 'identity'");
  }

  @Test
  void noTimerOutlivesTheNode() {
    environment.paused.add(Stage.APPLY);
    node.propose(1);
    environment.immediate.add(Stage.CALLBACK);
    environment.advance(60 * MILLI);

    CompletableFuture<?> closed = node.runtime.close(0);
    environment.run();

    assertThat(closed).isCompleted();
    assertThat(environment.timers()).isZero();
  }

  @Test
  void metricsReflectAppliedProposals() {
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
    assertThat(node.runtime.logBytes()).as("header and two blocks").isEqualTo(3 * 4096);
  }

  @Test
  void waitingRequestMetricsArePublishedOnlyOnChange() {
    environment.paused.add(Stage.APPLY);
    node.offerRead();
    node.offer(60);
    node.propose(60);
    assertThat(node.metrics.values)
        .containsEntry("bowline.waiting.proposals", 2L)
        .containsEntry("bowline.waiting.reads", 1L)
        .containsEntry("bowline.waiting.bytes", 264L);

    environment.paused.clear();
    environment.advance(SECOND);
    int calls = node.metrics.calls;
    environment.advance(SECOND);

    assertThat(node.metrics.values).containsEntry("bowline.waiting.bytes", 0L);
    assertThat(node.metrics.calls).isEqualTo(calls);
  }

  @Test
  void messagesOverLimitAreDroppedAndCounted() {
    Message late = new Message.VoteReply(StorageFixture.OTHER.id(), 0, false);
    for (int round = 0; round < 2; round++) {
      for (int i = 0; i < ManuallySteppedNode.CONFIG.maxMailboxMessages() + 3; i++) {
        node.runtime.onMessage(late, StorageFixture.OTHER.incarnation());
      }
      environment.advance(SECOND);
    }

    assertThat(node.metrics.values).containsEntry("bowline.messages.dropped.total", 6L);
  }

  @Test
  void closesStreamsOfAPeerThatClaimsToLeadTheSameTerm() {
    node.runtime.onMessage(
        new Message.Heartbeat(StorageFixture.OTHER.id(), 1, 1, 1, 0, 0),
        StorageFixture.OTHER.incarnation());
    environment.run();

    assertThat(node.events).endsWith("reset n2");
  }

  @Test
  void expiredProposalIsNeverAppended() {
    node.offer(1);
    environment.pause(5 * SECOND);
    environment.advance(SECOND);

    assertThat(node.outcomes).singleElement().isInstanceOf(Refusal.TimedOut.class);
    assertThat(node.machine.count).isZero();
    assertThat(node.metrics.values).containsEntry("bowline.waiting.bytes", 0L);
  }

  @Test
  void requestsExpireAtTheirDeadlinesWhileApplyIsStalled() {
    environment.paused.add(Stage.APPLY);
    node.propose(1);
    environment.advance(SECOND);
    node.offerRead();
    environment.advance(SECOND);
    node.offerRead();
    environment.advance(SECOND);
    node.propose(1);
    environment.advance(SECOND + MILLI);

    for (int ended = 0; ended <= 4; ended++) {
      assertThat(node.outcomes).hasSize(ended);
      environment.advance(SECOND);
    }
  }

  @Test
  void closeGivesAppendedProposalAnUnknownOutcomeAndRefusesOtherRequests() {
    environment.paused.add(Stage.APPLY);
    node.propose(1);
    node.offerRead();
    environment.run();
    node.offer(1);
    node.offerRead();

    node.close();
    node.offer(1);
    node.offerRead();

    assertThat(node.outcomes.getFirst()).asString().startsWith("unknown: the node was closed");
    assertThat(node.outcomes.subList(1, node.outcomes.size()))
        .hasSize(5)
        .hasOnlyElementsOfType(Refusal.Closed.class);
    assertThat(node.metrics.values).containsEntry("bowline.proposals.refused.total", 1L);
  }

  @Test
  void closingNodeReportsWhatBlocksTheClose() {
    environment.paused.add(Stage.LOG);
    CompletableFuture<?> closed = node.runtime.close(0);
    assertThat(node.runtime.view())
        .isEqualTo(new NodeEventListener.LeaderView(NodeRole.FOLLOWER, 1, null, null));
    environment.advance(SECOND);
    assertThat(node.runtime.closeBlocker()).isEqualTo("its log is not closed yet");
    assertThat(node.runtime.isIdle()).isFalse();
    assertThat(node.runtime.logClosed()).isNotDone();

    environment.paused.clear();
    environment.run();

    assertThat(closed).isCompleted();
    assertThat(node.runtime.closeBlocker()).isNull();
  }

  @Test
  void closedNodeIsNotIdleWhileTasksArePending() {
    node.close();
    GuardedEnvironment guarded = node.setup.environment();

    for (Runnable submitTask :
        List.<Runnable>of(
            () -> node.runtime.status(_ -> {}),
            () -> guarded.executor(Stage.BACKGROUND).execute(() -> {}),
            () -> guarded.schedule(environment.nanoTime() + 1, () -> {}),
            () -> node.runtime.callbacks().execute(() -> {}))) {
      submitTask.run();
      assertThat(node.runtime.isIdle()).isFalse();
      environment.advance(SECOND);
      assertThat(node.runtime.isIdle()).isTrue();
    }
  }

  @Test
  void stateMachineExceptionHaltsNodeAndReportsIndex() {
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
    assertThat(node.events).endsWith("halted");
  }

  @Test
  void outOfMemoryInUserCodeHaltsNodeButStackOverflowDoesNot() {
    node.runtime.guard().reportException("a codec", new StackOverflowError());
    assertThat(node.runtime.haltedBecause()).isNull();

    node.runtime.guard().reportException("a codec", new OutOfMemoryError("heap"));

    assertThat(node.runtime.haltedBecause()).contains("out of memory", "heap");
  }

  @Test
  void rejectedStageTaskIsRetriedAfterDelay() {
    environment.rejecting.add(Stage.LOG);
    node.propose(1);
    environment.rejecting.clear();

    environment.advance(9 * MILLI);
    assertThat(node.outcomes).isEmpty();
    environment.advance(MILLI);
    assertThat(node.outcomes).containsExactly("committed 2");
  }

  @Test
  void loopIterationIsBoundedByItemsAndBytes() {
    for (int i = 0; i < 1_500; i++) {
      node.offer(1);
    }
    environment.queuedTasks(Stage.RAFT).remove().run();
    assertThat(node.metrics.values.get("bowline.proposals.appended.total"))
        .isBetween(1_000L, 1_100L);
    environment.run();

    for (int i = 0; i < 6; i++) {
      node.offer(1 << 20);
    }
    environment.queuedTasks(Stage.RAFT).remove().run();
    assertThat(node.metrics.values).containsEntry("bowline.proposals.appended.total", 1_504L);
  }

  @Test
  void healthReflectsStateMachineStallAndRecovery() {
    environment.advance(30 * MILLI); // move to a time between two heartbeats
    environment.paused.add(Stage.APPLY);
    node.propose(1);
    node.events.clear();

    environment.advance(SECOND - 1);
    assertThat(node.events).isEmpty();
    environment.advance(1);
    assertThat(node.events).containsExactly("health false", "serving false");
    environment.paused.clear();
    environment.run();
    assertThat(node.events).endsWith("serving true");
  }

  @Test
  void proposalQueuedJustBeforeHaltIsRefusedOnce() {
    node.offer(1);
    node.runtime.parts.mailbox.execute(() -> node.runtime.parts.lifecycle.halt("a test", null));
    environment.run();

    assertThat(node.outcomes).singleElement().isInstanceOf(Refusal.Closed.class);
    assertThat(node.metrics.values).containsEntry("bowline.proposals.refused.total", 1L);
  }

  @Test
  void nodeAwaitingBootstrapWakesOncePerMinute() throws StorageException {
    ManuallySteppedNode waiting =
        new ManuallySteppedNode(new ManualEnvironment(), StorageFixture.INITIAL);
    waiting.runtime.start();
    waiting.environment.run();

    for (int minute = 0; minute < 2; minute++) {
      assertThat(waiting.environment.untilNextTimer()).isEqualTo(60 * SECOND);
      waiting.environment.advance(60 * SECOND);
    }
    assertThat(waiting.metrics.values).containsEntry("bowline.founding.complete", 0L);
    waiting.close();
    assertThat(waiting.environment.timers()).isZero();
  }

  /// A starting node accepts requests slightly before its Raft core runs. A read that arrives in
  /// that gap must be refused and must not keep counting against the request limits.
  @Test
  void readBeforeCoreStartsIsRefusedAndFreesItsReservedCapacity() throws StorageException {
    ManuallySteppedNode fresh = new ManuallySteppedNode(new ManualEnvironment());

    assertThat(fresh.runtime.parts.mailbox.offer(new Mailbox.Queries(List.of(fresh.query()))))
        .isNull();
    fresh.runtime.parts.loop.wake();
    fresh.environment.run();

    assertThat(fresh.outcomes).containsExactly(new Refusal.NotLeader());
    assertThat(fresh.runtime.parts.admission.pendingReads()).isZero();
  }

  @Test
  void requestOutcomesAreDeliveredOnlyOnTheCallbackExecutor() {
    environment.paused.add(Stage.CALLBACK);
    node.propose(1);
    node.offerRead();
    environment.run();
    assertThat(node.outcomes).isEmpty();

    environment.paused.clear();
    environment.run();

    assertThat(node.outcomes).containsExactly("committed 2", "read 2");
  }

  @Test
  void leaderReportsFollowerRoleAfterFailedWrite() throws StorageException {
    ManuallySteppedNode failing = ManuallySteppedNode.startLeader(new ManualEnvironment());
    failing.environment.files.failFsync(1);
    failing.propose(1);

    List<NodeRole> roles = new ArrayList<>();
    failing.runtime.status(status -> roles.add(status.role()));
    failing.environment.run();
    assertThat(roles).containsExactly(NodeRole.FOLLOWER);
  }
}
