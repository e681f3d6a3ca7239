package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.testkit.checks.calls.FaultableDatabase;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.disk.SimulatedFile;
import io.bowline.raft.testkit.disk.SnapshotStep;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Faults that affect taking, sending, installing or storing snapshots.
sealed interface SnapshotFault extends Fault {
  /// Keeps a node out of replication until it needs a snapshot to catch up.
  ///
  /// @param node the target; [Absence#DEPOSED] targets the leader instead, if there is one
  record StaysBehind(NodeId node, Absence absence) implements SnapshotFault {
    /// How the node is kept out of replication.
    enum Absence {
      DOWN,
      /// The node can neither send nor receive messages, while calls that it had accepted are still
      /// pending.
      ALONE,
      /// The leader can send but not receive. A new leader commits the old leader's last entries
      /// and compacts them into a snapshot before the old leader learns that they committed.
      DEPOSED
    }

    @Override
    public FaultArea area() {
      return FaultArea.NODE;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      int slot = absence == Absence.DEPOSED && leader >= 0 ? leader : cluster.slot(node);
      SimulatedNode machine = cluster.node(slot);
      // Register an empty action for the coming snapshot transfer. It serves as a flag that stops
      // other scenarios from making a second node lag at the same time.
      Runnable armed = () -> machine.diskCrash().atSnapshotStep(SnapshotStep.RECEIVE, 1, () -> {});
      return switch (absence) {
        case DOWN -> LaggingFollowerScenario.startByCrash(cluster, slot, armed);
        case ALONE -> LaggingFollowerScenario.startByPartition(cluster, slot, false, armed);
        case DEPOSED -> LaggingFollowerScenario.startByPartition(cluster, slot, true, armed);
      };
    }
  }

  /// Kills a process during the given snapshot step. If the step is part of a transfer, the node is
  /// first kept down until it needs a snapshot.
  ///
  /// @param changes the number of disk modifications in the step until the crash
  /// @param survival the probability that an unsynced sector survives a power cut, or [Double#NaN]
  ///   for no power cut
  record CrashInSnapshot(NodeId node, SnapshotStep step, int changes, double survival)
      implements SnapshotFault {
    @Override
    public FaultArea area() {
      return FaultArea.NODE;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      SimulatedNode machine = cluster.node(slot);
      Runnable armed =
          () ->
              machine
                  .diskCrash()
                  .atSnapshotStep(step, changes, () -> machine.diskCrash().arm(1, survival));
      if (step.requiresTransfer()) {
        return LaggingFollowerScenario.startByCrash(cluster, slot, armed);
      }
      armed.run();
      return () -> cluster.disarmCrash(slot);
    }
  }

  /// Temporarily fills a machine's disk during the given snapshot step.
  record FullInSnapshot(NodeId node, SnapshotStep step, int changes) implements SnapshotFault {
    private static final long FULL_NANOS = 700_000_000;

    @Override
    public FaultArea area() {
      return FaultArea.DISK;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      SimulatedNode machine = cluster.node(slot);
      if (step.requiresTransfer()) {
        return LaggingFollowerScenario.startByCrash(
            cluster,
            slot,
            () ->
                machine
                    .diskCrash()
                    .atSnapshotStep(step, changes, () -> fillForAWhile(cluster, slot)));
      }
      machine.diskCrash().atSnapshotStep(step, changes, () -> machine.disk().full(true));
      return () -> {
        machine.disk().full(false);
        cluster.disarmCrash(slot);
      };
    }

    private static void fillForAWhile(Cluster cluster, int slot) {
      SimulatedDisk disk = cluster.node(slot).disk();
      disk.full(true);
      cluster
          .simulation()
          .world(
              cluster.simulation().now() + FULL_NANOS,
              slot,
              "has room again",
              () -> disk.full(false));
    }
  }

  /// Partitions a node until it needs a snapshot, then breaks its connections during the transfer.
  ///
  /// @param changes the number of disk modifications by the receiver until the connections break
  record CutInTransfer(NodeId node, int changes) implements SnapshotFault {
    @Override
    public FaultArea area() {
      return FaultArea.NETWORK;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      SimulatedNode machine = cluster.node(slot);
      return LaggingFollowerScenario.startByPartition(
          cluster,
          slot,
          false,
          () ->
              machine
                  .diskCrash()
                  .atSnapshotStep(
                      SnapshotStep.RECEIVE, changes, () -> scheduleDisconnect(cluster, slot)));
    }

    private static void scheduleDisconnect(Cluster cluster, int slot) {
      Simulation simulation = cluster.simulation();
      simulation.world(
          simulation.now(),
          slot,
          "cut in a transfer",
          () -> {
            simulation.marks().hit(SnapshotCoverage.TRANSFER_CUT);
            for (int other = 0; other < cluster.size(); other++) {
              cluster.network().breakBetween(slot, other);
              cluster.network().breakBetween(other, slot);
            }
          });
    }
  }

  /// Partitions a node until it needs a snapshot, then restarts the leader during the transfer. The
  /// next leader usually sends a different snapshot, while the receiver holds part of the first.
  record SenderDiesInTransfer(NodeId node) implements SnapshotFault {
    @Override
    public FaultArea area() {
      return FaultArea.NODE;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, slot);
      Runnable crash = () -> injector.schedule(0, () -> restartLeader(cluster));
      LaggingFollowerScenario.startByPartition(
          cluster,
          slot,
          false,
          () -> cluster.node(slot).diskCrash().atSnapshotStep(SnapshotStep.RECEIVE, 1, crash));
      return injector::end;
    }

    private static void restartLeader(Cluster cluster) {
      int leader = cluster.leaderSlot();
      if (leader >= 0) {
        cluster.crash(leader);
        cluster.restart(leader);
      }
    }
  }

  /// Corrupts stored snapshots, one chunk in each, and restarts the node. The last usable snapshot
  /// is corrupted only if other nodes can replace it.
  ///
  /// @param all true for all snapshots, false for only the newest
  /// @param order the seed that selects the chunks; with `all`, an even one also deletes a database
  ///   that can sync
  record RottenSnapshot(NodeId node, boolean all, long order) implements SnapshotFault {

    @Override
    public FaultArea area() {
      return FaultArea.DISK;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      SimulatedDisk disk = cluster.node(slot).disk();
      List<SimulatedFile> kept = cluster.protocol().node(slot).snapshotFiles();
      boolean isLost = all || kept.size() < 2;
      boolean othersHaveIt = cluster.size() > 2 && cluster.mayCorruptDisk(slot);
      if (kept.isEmpty() || (isLost && !othersHaveIt)) {
        return () -> {};
      }
      cluster.crash(slot);
      Prng random = new Prng(order);
      for (SimulatedFile file : all ? kept : kept.subList(kept.size() - 1, kept.size())) {
        damage(file, random);
      }
      disk.counts().snapshotsCorrupted++;
      if (all && order % 2 == 0 && cluster.service().hasSyncableState(slot)) {
        cluster.service().discardState(slot); // the failed disk held the database too
      }
      if (isLost) {
        cluster.protocol().corruptionBudget().lostState(slot);
      }
      cluster.simulation().marks().hit(SnapshotCoverage.SNAPSHOT_ROTTEN);
      return () -> cluster.restart(slot);
    }

    /// Corrupts one byte of a snapshot file. The byte is near the start of a page, because the end
    /// of a page may be unused padding.
    private static void damage(SimulatedFile file, Prng random) {
      if (file.size() > 0) {
        long page = random.nextLong(file.size() / SimulatedFile.PAGE);
        long at = page * SimulatedFile.PAGE + random.nextInt(60);
        file.damage(at, new byte[] {(byte) (1 + random.nextInt(255))}, true);
      }
    }
  }

  /// Deletes the database of a state machine that can sync, and restarts the node. It may have been
  /// the node's only copy, so the group must be able to do without that node.
  record LostDatabase(NodeId node) implements SnapshotFault {
    @Override
    public FaultArea area() {
      return FaultArea.DISK;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      if (!cluster.service().hasSyncableState(slot)
          || cluster.size() <= 2
          || !cluster.mayCorruptDisk(slot)) {
        return () -> {};
      }
      cluster.crash(slot);
      cluster.service().discardState(slot);
      cluster.node(slot).disk().counts().snapshotsCorrupted++;
      cluster.protocol().corruptionBudget().lostState(slot);
      cluster.simulation().marks().hit(SnapshotCoverage.DATABASE_LOST);
      return () -> cluster.restart(slot);
    }
  }

  /// Corrupts a simulated database under its node, which must heal without an operator.
  record CorruptDatabase(NodeId node, FaultableDatabase.Corruption part) implements SnapshotFault {
    @Override
    public FaultArea area() {
      return FaultArea.DISK;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      FaultableDatabase<?, ?> database = cluster.service().database(slot);
      if (database == null || cluster.size() <= 2 || !cluster.mayCorruptDisk(slot)) {
        return () -> {};
      }
      database.corrupt(part, expectHealing(cluster, slot, database));
      return () -> {};
    }
  }

  /// Counts the database as damaged, and returns the check to run before its node discards it.
  private static Runnable expectHealing(
      Cluster cluster, int slot, FaultableDatabase<?, ?> database) {
    var budget = cluster.protocol().corruptionBudget();
    budget.lacksStateWhile(
        slot, () -> database.isCorrupt() && database.equals(cluster.service().database(slot)));
    cluster.node(slot).disk().counts().snapshotsCorrupted++;
    return () -> {
      cluster.node(slot).checks().syncedPosition().checkRecreate();
      budget.lostState(slot);
    };
  }

  /// Fails the reads of all simulated databases at once, as an outage of shared storage does.
  record UnreadableDatabases() implements SnapshotFault {
    @Override
    public FaultArea area() {
      return FaultArea.DISK;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      List<Runnable> endings = new ArrayList<>();
      if (cluster.size() > 2
          && IntStream.range(0, cluster.size()).allMatch(cluster::mayCorruptDisk)) {
        for (int slot = 0; slot < cluster.size(); slot++) {
          FaultableDatabase<?, ?> database = cluster.service().database(slot);
          if (database != null) {
            endings.add(database.failReads(expectHealing(cluster, slot, database)));
          }
        }
      }
      return () -> endings.forEach(Runnable::run);
    }
  }

  /// Fills the disk of a simulated database, but not that of the log.
  record FullDatabase(NodeId node) implements SnapshotFault {
    @Override
    public FaultArea area() {
      return FaultArea.DISK;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      FaultableDatabase<?, ?> database = cluster.service().database(cluster.slot(node));
      if (database == null) {
        return () -> {};
      }
      database.setFull(true);
      return () -> database.setFull(false);
    }
  }

  /// Denies file descriptors to a simulated database, which its node must then reopen.
  record StarvedDatabase(NodeId node) implements SnapshotFault {
    @Override
    public FaultArea area() {
      return FaultArea.DISK;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      FaultableDatabase<?, ?> database = cluster.service().database(cluster.slot(node));
      if (database == null) {
        return () -> {};
      }
      database.setLacksDescriptors(true);
      return () -> database.setLacksDescriptors(false);
    }
  }

  /// Makes writing or restoring a snapshot take the given nanoseconds.
  record SlowState(NodeId node, long nanos) implements SnapshotFault {
    @Override
    public FaultArea area() {
      return FaultArea.FOREIGN;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      SimulatedEnvironment environment = cluster.node(cluster.slot(node)).environment();
      if (environment == null) {
        return () -> {};
      }
      environment.stage(Stage.STATE).eachStands(nanos);
      return () -> {
        boolean wasBlocked = environment.stage(Stage.STATE).waiting() > 0;
        cluster.simulation().marks().hitIf(wasBlocked, SnapshotCoverage.STATE_STOOD);
        environment.stage(Stage.STATE).release();
      };
    }
  }

  /// Makes each read on a view take the given nanoseconds, so that a restore finds a view open.
  record SlowViews(NodeId node, long nanos) implements SnapshotFault {
    @Override
    public FaultArea area() {
      return FaultArea.FOREIGN;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      SimulatedEnvironment environment = cluster.node(cluster.slot(node)).environment();
      if (environment == null) {
        return () -> {};
      }
      environment.stage(Stage.READ).eachStands(nanos);
      return environment.stage(Stage.READ)::release;
    }
  }
}
