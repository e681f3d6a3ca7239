package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.checks.coverage.NodeCoverage;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.disk.SnapshotStep;
import io.bowline.raft.testkit.engine.Marks;
import org.jspecify.annotations.Nullable;

/// Crashes a process at a chosen disk modification, which may occur during recovery.
public final class DiskOperationCrash {
  private final Cluster cluster;
  private final SimulatedNode machine;
  private @Nullable NodeProcess process;
  private int changes;
  private double survival;
  private boolean diedInRecovery;
  private @Nullable SnapshotStep step;
  private int changesOfStep;
  private Runnable atStep = () -> {};

  DiskOperationCrash(Cluster cluster, SimulatedNode machine) {
    this.cluster = cluster;
    this.machine = machine;
  }

  /// Schedules a crash of the running process, or of the next one if the node is down.
  ///
  /// @param changesLeft the disk modification at which to crash, counting from 1
  /// @param survives for a power cut, the probability that each unsynced sector survives;
  ///   [Double#NaN] for a process crash
  public void arm(int changesLeft, double survives) {
    changes = changesLeft;
    survival = survives;
    installTriggers();
  }

  /// Runs `then` in the middle of the given step of snapshot handling, just before the step's disk
  /// modification number `changesLeft`. The action stays pending across restarts of the node.
  public void atSnapshotStep(SnapshotStep awaited, int changesLeft, Runnable then) {
    step = awaited;
    changesOfStep = changesLeft;
    atStep = then;
    installTriggers();
  }

  /// Returns whether the scheduled fault can occur only after a leader starts to send this node a
  /// snapshot.
  public boolean awaitsTransfer() {
    return step != null && step.requiresTransfer();
  }

  private void onStepReached() {
    step = null;
    if (!cluster.isHealed() && !cluster.faultFreePhases().faultsSuppressed()) {
      atStep.run();
    }
  }

  /// Applies any scheduled fault that has not yet occurred to the node's newly started process.
  void started(NodeProcess fresh) {
    process = fresh;
    installTriggers();
  }

  private void installTriggers() {
    NodeProcess living = process;
    if (changes > 0 && living != null && !living.life().isDead()) {
      living.disk().arm(changes, this::crash);
      changes = 0;
    }
    if (step != null && living != null && !living.life().isDead()) {
      living.disk().steps().await(step, changesOfStep, this::onStepReached);
    }
  }

  private void crash() {
    cluster.crashCoverage().recordDiskOperationCrash();
    Marks marks = cluster.simulation().marks();
    boolean inRecovery = process == null || process.node() == null;
    marks.hit(inRecovery ? NodeCoverage.DIED_IN_RECOVERY : NodeCoverage.DIED_IN_CALL);
    marks.hitIf(inRecovery && diedInRecovery, NodeCoverage.DIED_IN_SECOND_RECOVERY);
    diedInRecovery = inRecovery;
    SnapshotStep dying = process == null ? null : process.disk().steps().current();
    if (dying != null) {
      marks.hit(SnapshotCoverage.diedIn(dying));
    }
    if (Double.isNaN(survival)) {
      machine.crash();
    } else {
      machine.powerCut(survival, 0);
    }
  }

  /// Cancels the pending crash and snapshot action.
  void disarm() {
    changes = 0;
    step = null;
    if (process != null) {
      process.disk().steps().cancel();
      process.disk().disarm();
    }
  }
}
