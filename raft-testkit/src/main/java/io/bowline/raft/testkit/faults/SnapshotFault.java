package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedEnvironment;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.disk.SimulatedFile;
import io.bowline.raft.testkit.disk.SnapshotStep;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import java.nio.file.Path;
import java.util.List;

/** The faults of snapshots: while one is taken, sent or installed, and in those that are kept. */
sealed interface SnapshotFault extends Fault {
  /** On which machine. */
  NodeId node();

  /**
   * A node takes no part until its log is of no use any more.
   *
   * @param node or the one that leads, if it is to be deposed and there is one
   */
  record StaysBehind(NodeId node, Absence absence) implements SnapshotFault {
    /** Why it takes none. */
    enum Absence {
      DOWN,
      /** It hears nobody and nobody hears it, with the calls that wait at it. */
      ALONE,
      /**
       * It hears nobody, while its last entries still arrive: the next leader commits them, and a
       * snapshot covers them before this node learns of that.
       */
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
      // armed for nothing, it is known to be the one that is left behind
      Runnable armed = () -> machine.armed().at(SnapshotStep.RECEIVE, 1, () -> {});
      return switch (absence) {
        case DOWN -> LaggingFollowerScenario.down(cluster, slot, armed);
        case ALONE -> LaggingFollowerScenario.alone(cluster, slot, false, armed);
        case DEPOSED -> LaggingFollowerScenario.alone(cluster, slot, true, armed);
      };
    }
  }

  /**
   * Kills a process in the middle of such a step. Before one that needs a leader's snapshot it is
   * down until its log is of no use any more.
   *
   * @param changes of the disk that the step may still do
   * @param survival of each unsynced sector, if the power goes too; otherwise {@link Double#NaN}
   */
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
          () -> machine.armed().at(step, changes, () -> machine.armed().arm(1, survival));
      if (step.isOfTransfer()) {
        return LaggingFollowerScenario.down(cluster, slot, armed);
      }
      armed.run();
      return () -> cluster.disarm(slot);
    }
  }

  /** A machine's disk is full from such a step on; then there is room again. */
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
      if (step.isOfTransfer()) {
        return LaggingFollowerScenario.down(
            cluster,
            slot,
            () -> machine.armed().at(step, changes, () -> fillForAWhile(cluster, slot)));
      }
      machine.armed().at(step, changes, () -> machine.disk().full(true));
      return () -> {
        machine.disk().full(false);
        cluster.disarm(slot);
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

  /**
   * A node hears nobody until its log is of no use any more, and then its connections break in the
   * middle of the snapshot that it is sent.
   *
   * @param changes of its disk before that
   */
  record CutInTransfer(NodeId node, int changes) implements SnapshotFault {
    @Override
    public FaultArea area() {
      return FaultArea.NETWORK;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      SimulatedNode machine = cluster.node(slot);
      return LaggingFollowerScenario.alone(
          cluster,
          slot,
          false,
          () -> machine.armed().at(SnapshotStep.RECEIVE, changes, () -> cutSoon(cluster, slot)));
    }

    private static void cutSoon(Cluster cluster, int slot) {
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

  /**
   * Kept snapshots are damaged, each in one of its chunks, and the process starts anew. Where no
   * whole one is left that joins the log, a leader must have one.
   *
   * @param all or the newest one only
   * @param order decides which chunks
   */
  record RottenSnapshot(NodeId node, boolean all, long order) implements SnapshotFault {
    private static final Path DIRECTORY = Names.DIRECTORY.resolve(SnapshotFiles.DIRECTORY);

    @Override
    public FaultArea area() {
      return FaultArea.DISK;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      SimulatedDisk disk = cluster.node(slot).disk();
      List<String> kept =
          disk.list(DIRECTORY).stream().filter(name -> name.endsWith(".snapshot")).toList();
      boolean isLost = all || kept.size() < 2;
      boolean othersHaveIt = cluster.size() > 2 && cluster.maySpoil(slot);
      if (kept.isEmpty() || (isLost && !othersHaveIt)) {
        return () -> {};
      }
      cluster.crash(slot);
      Prng random = new Prng(order);
      for (String name : all ? kept : kept.subList(kept.size() - 1, kept.size())) {
        damage(disk, DIRECTORY.resolve(name), random);
      }
      disk.counts().rotten++;
      if (isLost) {
        cluster.protocol().budget().lostState(slot);
      }
      cluster.simulation().marks().hit(SnapshotCoverage.SNAPSHOT_ROTTEN);
      return () -> cluster.restart(slot);
    }

    /** In the first bytes of a page: the last ones may be of no chunk. */
    private static void damage(SimulatedDisk disk, Path path, Prng random) {
      SimulatedFile file = disk.named(path);
      if (file != null && file.size() > 0) {
        long page = random.nextLong(file.size() / SimulatedFile.PAGE);
        long at = page * SimulatedFile.PAGE + random.nextInt(60);
        file.damage(at, new byte[] {(byte) (1 + random.nextInt(255))}, true);
      }
    }
  }

  /** To write a state, or to restore one, takes so long. */
  record SlowState(NodeId node, long nanos) implements SnapshotFault {
    @Override
    public FaultArea area() {
      return FaultArea.FOREIGN;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      SimulatedEnvironment world = cluster.node(cluster.slot(node)).environment();
      if (world == null) {
        return () -> {};
      }
      world.stage(Stage.STATE).eachStands(nanos);
      return () -> {
        boolean stood = world.stage(Stage.STATE).waiting() > 0;
        cluster.simulation().marks().hitIf(stood, SnapshotCoverage.STATE_STOOD);
        world.stage(Stage.STATE).release();
      };
    }
  }
}
