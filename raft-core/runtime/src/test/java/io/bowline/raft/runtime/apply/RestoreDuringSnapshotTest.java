package io.bowline.raft.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.runtime.ManuallySteppedNode;
import io.bowline.raft.runtime.NodeSetup;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.log.TailCache;
import io.bowline.raft.runtime.observe.HealthState;
import io.bowline.raft.runtime.request.AdmissionControl;
import io.bowline.raft.runtime.request.PendingProposals;
import io.bowline.raft.runtime.request.Query;
import io.bowline.raft.runtime.request.WaitingReads;
import io.bowline.raft.runtime.snapshot.SnapshotDatabase;
import io.bowline.raft.runtime.snapshot.SnapshotStore;
import io.bowline.raft.runtime.state.CompatibilityLevels;
import io.bowline.raft.runtime.state.ReplicaCondition;
import io.bowline.raft.runtime.state.SnapshotPurpose;
import io.bowline.raft.runtime.state.StateContext;
import io.bowline.raft.runtime.state.StateStore;
import io.bowline.raft.runtime.state.UnstoredEntries;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// Tests that the view of a node's own snapshot is closed before a leader's one is restored.
class RestoreDuringSnapshotTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private final CountingApplier machine = new CountingApplier();
  private final List<String> calls = new ArrayList<>();
  private final List<SnapshotOutcome> outcomes = new ArrayList<>();
  private final ApplyPipeline pipeline;

  /// Applies entry 1, and then installs a snapshot at index 10 without telling the apply stage.
  RestoreDuringSnapshotTest() throws StorageException {
    ManuallySteppedNode.startLeader(environment).close();
    ManuallySteppedNode node = new ManuallySteppedNode(environment, machine);
    pipeline = startPipeline(node);
    pipeline.applyTo(1, false);
    environment.run();

    RaftStorage storage = node.setup.storage();
    StorageFixture.saveBallot(storage, 3);
    Snapshots.publish(Objects.requireNonNull(storage.snapshots()), 10, 0, Long.BYTES);
    storage.resetAfter(Snapshots.meta(10), failure -> assertThat(failure).isNull());
    machine.inClose = () -> calls.add("close");
    machine.inRestore = () -> calls.add("restore");
  }

  private ApplyPipeline startPipeline(ManuallySteppedNode node) throws StorageException {
    NodeSetup setup = node.setup;
    Membership first = StorageFixture.bootstrapRecord(setup.storage());
    StateContext context =
        new StateContext(
            setup.environment(),
            setup.storage(),
            machine,
            setup.config(),
            new CompatibilityLevels(1),
            new ReplicaCondition(calls::add),
            new SnapshotThrottle(setup.environment(), 1 << 30, () -> true),
            node.runtime.snapshots(),
            new UnstoredEntries(setup.host().unstoredBudget()),
            setup.metrics(),
            (_, _) -> {},
            () -> pipeline.wake(),
            (reason, _) -> calls.add(reason));
    StateStore store = new SnapshotStore(context, SnapshotDatabase.NONE);
    ApplyPipeline started =
        new ApplyPipeline(
            context,
            new ReplicatedState(context, store, first, _ -> {}),
            new TailCache(1 << 20),
            new PendingProposals(),
            new AdmissionControl(setup.config(), environment::nanoTime),
            new ApplyMonitor(setup.metrics(), setup.environment(), false),
            () -> {},
            _ -> calls.add("lost"),
            () -> true);
    started.start(first);
    return started;
  }

  private void assertAbandonedAndRestored() {
    assertThat(calls).containsExactly("close", "restore");
    assertThat(outcomes).singleElement().isInstanceOf(SnapshotOutcome.NotTaken.class);
    assertThat(pipeline.lastApplied()).isEqualTo(10);
  }

  @Test
  void restoreWaitsForRunningWrite() {
    machine.inWrite =
        () -> {
          pipeline.applyTo(10, false);
          environment.run();
        };

    pipeline.requestSnapshot(SnapshotPurpose.OPERATOR, outcomes::add);
    environment.run();

    assertAbandonedAndRestored();
  }

  @Test
  void nodeIsStuckWhileABlockedWriteHoldsUpTheRestore() {
    HealthState health = new HealthState(ManualEnvironment.SECOND);
    List<Boolean> stuck = new ArrayList<>();
    Runnable checkHealth =
        () -> {
          pipeline.reportProgress(health, environment.nanoTime());
          stuck.add(health.isApplyStuck(environment.nanoTime()));
        };
    machine.inWrite =
        () -> {
          for (int second = 0; second < 2; second++) {
            pipeline.applyTo(9 + second, false);
            environment.advance(ManualEnvironment.SECOND);
            checkHealth.run();
          }
        };

    pipeline.requestSnapshot(SnapshotPurpose.OPERATOR, outcomes::add);
    environment.run();
    checkHealth.run();

    assertThat(stuck).containsExactly(false, true, false);
  }

  @Test
  void readThatWaitedForTheRestoreIsAnsweredWithoutAFurtherEntry() {
    List<Long> answeredAt = new ArrayList<>();
    Query query =
        new Query(ReadMode.anyMember(), 0, Long.MAX_VALUE, null) {
          @Override
          protected Answer run(long lastApplied) {
            return new Answer(() -> answeredAt.add(lastApplied), 0);
          }

          @Override
          protected void refused(Refusal refusal) {
            throw new AssertionError(refusal);
          }
        };

    pipeline.applyTo(10, false);
    pipeline.read(new WaitingReads.Ready(List.of(query), 10));
    environment.run();

    assertThat(answeredAt).containsExactly(10L);
  }

  @Test
  void queuedWriteNeverStarts() {
    machine.inWrite = () -> calls.add("write");
    environment.paused.add(Stage.STATE);
    pipeline.requestSnapshot(SnapshotPurpose.OPERATOR, outcomes::add);
    environment.run();

    pipeline.applyTo(10, false);
    environment.run();
    environment.paused.clear();
    environment.run();

    assertAbandonedAndRestored();
  }
}
