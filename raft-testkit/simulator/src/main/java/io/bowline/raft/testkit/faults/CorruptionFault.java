package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;
import java.util.stream.IntStream;

/// Faults that hosts must overcome by scrubbing and rebuilding. A schedule that contains one turns
/// rebuilding on.
sealed interface CorruptionFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.DISK;
  }

  /// Returns whether a run with rebuilding leaves the fault out, because an operator would have to
  /// undo its damage.
  static boolean excludes(Fault fault) {
    return fault instanceof DamageFault
        || fault instanceof MemberFault
        || (fault instanceof DirectoryFault && !(fault instanceof DirectoryFault.StartsLate))
        || fault instanceof SnapshotFault.RottenSnapshot
        || fault instanceof LeadershipFault.LostLeaseBound
        || fault instanceof LeadershipFault.IsolatedWithoutState;
  }

  /// Flips a bit in a log, snapshot or metadata file, or makes its sector unreadable.
  ///
  /// @param order the seed that selects the bit
  record BitRot(NodeId node, boolean badSector, long order) implements CorruptionFault {
    @Override
    public Runnable strike(Cluster cluster) {
      SimulatedNode machine = cluster.node(cluster.slot(node));
      if (!badSector || machine.node() != null) {
        machine.corruption().corruptIfTolerable(1, badSector, new Prng(order));
      }
      return () -> {};
    }
  }

  /// Restarts a node with three flipped bits, which it has no chance to repair from memory.
  ///
  /// @param withoutQuorum whether so many other nodes stay down that the rest have no quorum
  /// @param order the seed that selects the bits
  record RestartCorrupt(NodeId node, boolean withoutQuorum, long order) implements CorruptionFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      List<Integer> down =
          IntStream.rangeClosed(0, withoutQuorum ? (cluster.size() - 1) / 2 : 0)
              .mapToObj(offset -> (slot + offset) % cluster.size())
              .toList();
      down.forEach(cluster::crash);
      cluster.node(slot).corruption().corruptIfTolerable(3, false, new Prng(order));
      cluster.restart(slot);
      return () -> down.forEach(cluster::restart);
    }
  }

  /// Makes reads of intact files fail with the given probability.
  ///
  /// @param restarts whether the node restarts first, so that its recovery meets the errors
  record ReadErrors(NodeId node, double rate, boolean restarts) implements CorruptionFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      cluster.node(slot).disk().failReads(rate);
      if (restarts) {
        cluster.crash(slot);
        cluster.restart(slot);
      }
      return () -> {
        cluster.node(slot).disk().failReads(0);
        cluster.restart(slot);
      };
    }
  }

  /// Restarts a node whose first read of its intact identity file returns one wrong bit.
  record GarbledRead(NodeId node) implements CorruptionFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      SimulatedNode machine = cluster.node(slot);
      if (machine.node() != null && machine.corruption().isHealthy()) {
        cluster.crash(slot);
        machine.disk().garbleNextRead("identity");
        cluster.restart(slot);
        machine.disk().garbleNextRead(null);
      }
      return () -> {};
    }
  }

  /// Crashes nodes at the steps of repairs and rebuilds, each with the given probability.
  record CrashesWhileHealing(double rate) implements CorruptionFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.nodes().forEach(node -> node.corruption().setInterruptionRate(rate));
      return () -> cluster.nodes().forEach(node -> node.corruption().setInterruptionRate(0));
    }
  }
}
