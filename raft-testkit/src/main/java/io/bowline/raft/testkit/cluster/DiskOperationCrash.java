package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.disk.SnapshotStep;
import io.bowline.raft.testkit.simulation.Marks;
import org.jspecify.annotations.Nullable;

/** A death that strikes a process around one of its changes to the disk, in its recovery too. */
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

  /**
   * Kills this process, or the next one in its recovery.
   *
   * @param changesLeft how many it may still do
   * @param survives each unsynced sector, with that probability, if the power goes too; otherwise
   *     {@link Double#NaN}
   */
  public void arm(int changesLeft, double survives) {
    changes = changesLeft;
    survival = survives;
    strike();
  }

  /** Does something right before this process, or a later one, is so far with a snapshot. */
  public void at(SnapshotStep awaited, int changesLeft, Runnable then) {
    step = awaited;
    changesOfStep = changesLeft;
    atStep = then;
    strike();
  }

  /** Whether this node is to be sent a snapshot, and that has not begun. */
  public boolean awaitsTransfer() {
    return step != null && step.isOfTransfer();
  }

  private void reached() {
    step = null;
    if (!cluster.isHealed() && !cluster.calm().isQuiet()) {
      atStep.run();
    }
  }

  /** A process starts. */
  void started(NodeProcess fresh) {
    process = fresh;
    strike();
  }

  private void strike() {
    NodeProcess living = process;
    if (changes > 0 && living != null && !living.life().isDead()) {
      living.disk().arm(changes, this::struck);
      changes = 0;
    }
    if (step != null && living != null && !living.life().isDead()) {
      living.disk().steps().await(step, changesOfStep, this::reached);
    }
  }

  private void struck() {
    cluster.deaths().diedInCall();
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

  /** Lets it live. */
  void disarm() {
    changes = 0;
    step = null;
    if (process != null) {
      process.disk().steps().forget();
      process.disk().disarm();
    }
  }
}
