package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.coverage.FaultMark;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.ArrayList;
import java.util.List;

/// Faults that make disk operations stall or fail.
public sealed interface DiskFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.DISK;
  }

  /// Stalls every fsync on a machine for the given nanoseconds.
  record DiskStall(NodeId node, long nanos) implements DiskFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.stallDisk(cluster.slot(node), nanos);
      return () -> {};
    }
  }

  /// Fails a machine's next fsync. The affected data may remain readable without being durable.
  record ForceFailure(NodeId node) implements DiskFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      cluster.node(slot).disk().failFsyncs(1);
      return () -> {
        cluster.node(slot).disk().failFsyncs(0);
        cluster.restart(slot);
      };
    }
  }

  /// Fails a machine's next write, possibly after some sectors were written.
  record WriteFailure(NodeId node) implements DiskFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      cluster.node(slot).disk().failWrites(1);
      return () -> {
        cluster.node(slot).disk().failWrites(0);
        cluster.restart(slot);
      };
    }
  }

  /// Exhausts a machine's file handles, so no file can be opened or created until the fault ends.
  record NoHandles(NodeId node) implements DiskFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      cluster.node(slot).disk().setHandlesExhausted(true);
      return () -> {
        cluster.node(slot).disk().setHandlesExhausted(false);
        cluster.restart(slot);
      };
    }
  }

  /// Fills a machine's disk, so no file can be created or extended until the fault ends.
  record DiskFull(NodeId node) implements DiskFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      long before = cluster.node(slot).disk().counts().diskFullErrors;
      int life = cluster.node(slot).startCount();
      cluster.node(slot).disk().full(true);
      return () -> {
        boolean ranOutOfSpace = cluster.node(slot).disk().counts().diskFullErrors > before;
        boolean sameProcess = cluster.node(slot).startCount() == life && cluster.node(slot).isUp();
        cluster.simulation().marks().hitIf(ranOutOfSpace && sameProcess, FaultMark.ROOM_CAME_BACK);
        cluster.node(slot).disk().full(false);
        cluster.restart(slot);
      };
    }
  }

  /// Fills the disks of all machines at one instant. See [DiskFull].
  record AllDisksFull() implements DiskFault {
    @Override
    public Runnable strike(Cluster cluster) {
      List<Runnable> undo = new ArrayList<>();
      for (int slot = 0; slot < cluster.size(); slot++) {
        undo.add(new DiskFull(cluster.id(slot)).strike(cluster));
      }
      return () -> undo.forEach(Runnable::run);
    }
  }
}
