package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.coverage.FaultMark;
import io.bowline.raft.testkit.checks.model.DurableStateModel;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.DiskCopy;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.disk.SimulatedFile;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.FaultArea;

/// Faults that destroy, roll back or corrupt durable data. They are injected only if Raft can be
/// expected to survive the damage (docs/development.md): the intact disks must still form a quorum,
/// and every quorum must include a copy of the lost data.
sealed interface DamageFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.DISK;
  }

  /// Returns the node whose disk is damaged.
  NodeId node();

  /// Erases a disk. The node restarts as a new replica, which is not a member and does not count
  /// towards a quorum.
  record Wipe(NodeId node) implements DamageFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      // Wiping is safe during bootstrap, because the node has no vote or acknowledgement to lose
      // yet.
      if (cluster.isBootstrapping(slot)) {
        cluster.powerCut(slot, 1);
        cluster.simulation().marks().hit(FaultMark.WIPED_BEFORE_FOUNDING);
        DiskCopy.empty().installBeforeBootstrap(cluster, slot);
        return () -> cluster.restart(slot);
      }
      if (!cluster.mayCorruptDisk(slot)) {
        return () -> {};
      }
      cluster.powerCut(slot, 1);
      cluster.simulation().marks().hit(FaultMark.DISK_WIPED);
      DiskCopy.empty().installIn(cluster, slot);
      return () -> cluster.restart(slot);
    }
  }

  /// Copies a disk, restarts the node twice, and restores the copy when the fault ends. The node
  /// loses all later data, including its record of those restarts.
  record OldCopy(NodeId node) implements DamageFault {
    private static final long STEP_NANOS = 200_000_000;

    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      SimulatedNode machine = cluster.node(slot);
      DurableStateModel durable = cluster.protocol().node(slot).durable();
      if (durable.isDown()) {
        return () -> {};
      }
      DiskCopy copy = DiskCopy.of(cluster, slot);
      int installations = machine.script().installations();
      Simulation simulation = cluster.simulation();
      for (int step = 1; step <= 4; step++) {
        boolean up = step % 2 == 0;
        simulation.world(
            simulation.now() + step * STEP_NANOS,
            slot,
            up ? "starts" : "stops",
            () -> {
              if (up) {
                cluster.restart(slot);
              } else {
                cluster.crash(slot);
              }
            });
      }
      return () -> {
        boolean safe =
            cluster.mayCorruptDisk(slot)
                && !durable.isDown()
                && machine.script().installations() == installations
                && copy.vote().equals(durable.ballot())
                && cluster.protocol().corruptionBudget().othersHoldAllOf(slot);
        if (safe) {
          cluster.powerCut(slot, 1);
          cluster.simulation().marks().hit(FaultMark.DISK_RESTORED);
          copy.installIn(cluster, slot);
          machine.markRestoredFromOldCopy();
          cluster.restart(slot);
        }
      };
    }
  }

  /// Replaces a disk with a copy of another node's disk. The node must refuse to start.
  record CloneOf(NodeId node, NodeId other) implements DamageFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      if (!cluster.mayCorruptDisk(slot)
          || node.equals(other)
          || !cluster.protocol().bootstrap().isComplete(cluster.slot(other))) {
        return () -> {};
      }
      DiskCopy copy = DiskCopy.forAnotherNode(cluster, cluster.slot(other));
      cluster.powerCut(slot, 1);
      cluster.simulation().marks().hit(FaultMark.DISK_CLONED);
      copy.installIn(cluster, slot);
      cluster.node(slot).script().mustNotStart();
      return () -> cluster.restart(slot);
    }
  }

  /// Corrupts a block of the log that is known to have been fsynced, so recovery cannot dismiss the
  /// damage as an incomplete last write. The node must not start with entries missing.
  ///
  /// @param how 0 for flipped bits, 1 for zeros, 2 for a misdirected write
  /// @param order the seed that selects the block
  record Rot(NodeId node, int how, long order) implements DamageFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      DurableStateModel durable = cluster.protocol().node(slot).durable();
      if (!cluster.mayCorruptDisk(slot) || durable.isDown() || !durable.canCorruptBlock()) {
        return () -> {};
      }
      cluster.powerCut(slot, 1);
      cluster.simulation().marks().hit(FaultMark.DISK_ROTTEN);
      durable.corruptBlock(how, new Prng(order));
      cluster.protocol().markCorrupted(slot);
      return () -> cluster.restart(slot);
    }
  }

  /// Simulates a disk that wrote a log block at the wrong offset, on a running node. The block
  /// overwrites another one, and its intended location is empty. The node must use the contents of
  /// neither location, and must not restart with entries missing.
  ///
  /// @param order the seed that selects the blocks
  record Misdirected(NodeId node, long order) implements DamageFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      DurableStateModel durable = cluster.protocol().node(slot).durable();
      if (!cluster.mayCorruptDisk(slot) || durable.isDown() || !durable.canCorruptBlock()) {
        return () -> {};
      }
      cluster.simulation().marks().hit(FaultMark.WRITE_MISDIRECTED);
      durable.misdirect(new Prng(order));
      cluster.protocol().markCorrupted(slot);
      return () -> {};
    }
  }

  /// Cuts the power during a write and corrupts other sectors of the 4096-byte pages being written.
  /// If log blocks are page-aligned, those sectors hold no durable data. Otherwise the durable tail
  /// of the log, including overwrites, may be lost. Recovery cannot distinguish that from a torn
  /// write, so it counts as a restored old copy.
  ///
  /// @param stallNanos how long fsync stalls before the power cut
  /// @param survival the probability that an unsynced sector survives
  record SpoiltNeighbour(NodeId node, long stallNanos, double survival) implements DamageFault {
    private static final double CORRUPTION_PROBABILITY = 0.5;

    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      Simulation simulation = cluster.simulation();
      cluster.stallDisk(slot, stallNanos);
      simulation.world(
          simulation.now() + stallNanos, slot, "cut in a write", () -> cutPower(cluster, slot));
      return () -> cluster.restart(slot);
    }

    private void cutPower(Cluster cluster, int slot) {
      SimulatedNode machine = cluster.node(slot);
      if (cluster.layout().alignsBlocksToPages(machine.options())) {
        cluster.powerCut(slot, survival, CORRUPTION_PROBABILITY);
        return;
      }
      DurableStateModel durable = cluster.protocol().node(slot).durable();
      boolean safe =
          cluster.mayCorruptDisk(slot)
              && !durable.isDown()
              && cluster.protocol().corruptionBudget().othersHoldAllOf(slot);
      cluster.powerCut(slot, survival, safe ? CORRUPTION_PROBABILITY : 0);
      if (safe) {
        durable.allowCorruptTail();
        cluster.protocol().markCorrupted(slot);
      }
    }
  }

  /// Corrupts one of the two stored copies of the term and vote. Recovery must use the other. Does
  /// nothing in a host directory, whose log holds the only copy.
  record BallotRot(NodeId node, boolean copy, long order) implements DamageFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      if (cluster.layout().ballotFiles().isEmpty()
          || !cluster.protocol().node(slot).durable().tryReserveBallotCorruption()) {
        // Skip the fault. The term and vote are stored twice, and corrupting one copy while the
        // other may be half written could destroy both.
        return () -> {};
      }
      cluster.powerCut(slot, 1);
      corrupt(cluster, cluster.node(slot).disk(), new Prng(order));
      return () -> cluster.restart(slot);
    }

    /// Corrupts one random byte in one of the two files that store the term and vote. `copy`
    /// selects the file.
    private void corrupt(Cluster cluster, SimulatedDisk disk, Prng random) {
      SimulatedFile file = disk.fileAt(cluster.layout().ballotFiles().get(copy ? 1 : 0));
      if (file != null && file.size() > 0) {
        long at = random.nextInt(2) * (long) SimulatedFile.PAGE + random.nextInt(500);
        file.damage(at, new byte[] {(byte) (1 + random.nextInt(255))}, true);
        cluster.simulation().marks().hit(FaultMark.BALLOT_COPY_ROTTEN);
      }
    }
  }
}
