package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.coverage.FaultMark;
import io.bowline.raft.testkit.checks.model.DurableStateModel;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.DiskCopy;
import io.bowline.raft.testkit.cluster.NodeStartupPolicy;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.FaultArea;

/// Faults that test bootstrap and replica identity: late first starts, and restored or swapped data
/// directories.
public sealed interface DirectoryFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.DISK;
  }

  /// Returns the node that owns the data directory.
  NodeId node();

  /// Delays a node's first start by the given nanoseconds. Has no effect if it has already started.
  record StartsLate(NodeId node, long nanos) implements DirectoryFault {
    @Override
    public Runnable strike(Cluster cluster) {
      SimulatedNode machine = cluster.node(cluster.slot(node));
      if (machine.startCount() == 0) {
        machine.startsNotBefore(cluster.simulation().now() + nanos);
      }
      return () -> {};
    }
  }

  /// Restores an outdated backup of a data directory, provided that the group can tolerate the data
  /// loss.
  ///
  /// @param starts the number of restarts between backup and restore
  /// @param running if true, copies the files as the running process sees them; if false, copies
  ///   the disk of the stopped node and restarts the restored copy until its restart counter
  ///   overtakes the original's
  record CopyDirectory(NodeId node, int starts, boolean running) implements DirectoryFault {
    private static final long STEP_NANOS = 150_000_000;

    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      DurableStateModel durable = cluster.protocol().node(slot).durable();
      if (durable.isDown() || !durable.isFullyDurable()) {
        return () -> {};
      }
      if (!running) {
        cluster.crash(slot);
      }
      DiskCopy copy =
          running ? DiskCopy.includingUnsynced(cluster, slot) : DiskCopy.of(cluster, slot);
      int before = cluster.node(slot).startCount();
      scheduleRestarts(cluster, slot);
      NodeStartupPolicy script = cluster.node(slot).script();
      int installations = script.installations();
      return () -> {
        if (script.installations() == installations) {
          restoreCopy(cluster, slot, copy, before);
        }
      };
    }

    private void scheduleRestarts(Cluster cluster, int slot) {
      Simulation simulation = cluster.simulation();
      for (int step = 0; step < starts; step++) {
        long time = simulation.now() + 2L * step * STEP_NANOS;
        simulation.world(time, slot, "stops", () -> cluster.crash(slot));
        simulation.world(time + STEP_NANOS, slot, "starts", () -> cluster.restart(slot));
      }
    }

    private void restoreCopy(Cluster cluster, int slot, DiskCopy copy, int before) {
      SimulatedNode machine = cluster.node(slot);
      DurableStateModel durable = cluster.protocol().node(slot).durable();
      boolean safe =
          cluster.mayCorruptDisk(slot)
              && machine.startCount() - before >= starts
              && !durable.isDown()
              && copy.vote().equals(durable.ballot())
              && cluster.protocol().corruptionBudget().othersHoldAllOf(slot);
      if (safe) {
        cluster.powerCut(slot, 1);
        cluster.simulation().marks().hit(FaultMark.COPY_RETURNED);
        copy.installIn(cluster, slot);
        machine.markRestoredFromOldCopy();
        // Start and crash the restored copy repeatedly, unseen by its peers, so that its restart
        // counter overtakes the original's. Peers must still detect that it is an old copy
        // (identity.md rule 12).
        for (int hiddenRestarts = running ? 0 : machine.startCount() - before;
            hiddenRestarts > 0;
            hiddenRestarts--) {
          cluster.restart(slot);
          cluster.crash(slot);
        }
      }
      cluster.restart(slot);
    }
  }

  /// Runs a node on an empty data directory for the given nanoseconds, then restores its original
  /// directory. The node ID alone cannot distinguish the two replicas. Injected only if the group
  /// can tolerate a lost disk.
  record Flip(NodeId node, long nanos) implements DirectoryFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      DurableStateModel durable = cluster.protocol().node(slot).durable();
      if (!cluster.mayCorruptDisk(slot) || durable.isDown() || !durable.isFullyDurable()) {
        return () -> {};
      }
      cluster.powerCut(slot, 1);
      SimulatedNode machine = cluster.node(slot);
      DiskCopy own = DiskCopy.of(cluster, slot);
      int installations = machine.script().installations();
      DiskCopy.empty().installIn(cluster, slot);
      cluster.restart(slot);
      Simulation simulation = cluster.simulation();
      simulation.world(
          simulation.now() + nanos,
          slot,
          "its own directory is back",
          () ->
              cluster
                  .faultFreePhases()
                  .injectOrDefer(() -> {
                    if (cluster.isHealed() || machine.script().installations() != installations) {
                      return;
                    }
                    machine.powerCut(1, 0);
                    simulation.marks().hit(FaultMark.DIRECTORY_FLIPPED);
                    own.installIn(cluster, slot);
                    cluster.restart(slot);
                  }));
      return () -> {};
    }
  }
}
