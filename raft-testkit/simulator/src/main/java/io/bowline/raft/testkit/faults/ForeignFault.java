package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.testkit.checks.coverage.FaultMark;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.cluster.settings.ClientSettings;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Thrown;

/// Faults in user code: the state machine, codecs, listener, metrics sink, callbacks and callback
/// executor. A failure must affect only the call concerned. If `apply` throws, only that node may
/// halt, and it must report the real cause.
public sealed interface ForeignFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.FOREIGN;
  }

  /// Returns the target node.
  NodeId node();

  /// Makes the next calls to an extension point throw.
  ///
  /// @param times the number of calls affected
  record ForeignThrows(NodeId node, Seam seam, Thrown what, int times) implements ForeignFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      cluster.injectUserCodeFault(slot, foreign -> foreign.throwsNext(seam, what, times));
      return () -> cluster.clearUserCodeFaults(slot);
    }
  }

  /// Makes the next calls to an extension point leave their thread interrupted.
  ///
  /// @param times the number of calls affected
  record ForeignInterrupts(NodeId node, Seam seam, int times) implements ForeignFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      cluster.injectUserCodeFault(slot, foreign -> foreign.interruptsNext(seam, times));
      return () -> cluster.clearUserCodeFaults(slot);
    }
  }

  /// Makes the callback executor reject its next tasks.
  ///
  /// @param times the number of tasks to reject
  record ExecutorRejects(NodeId node, int times) implements ForeignFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      cluster.injectUserCodeFault(slot, foreign -> foreign.rejectsNext(times));
      return () -> cluster.clearUserCodeFaults(slot);
    }
  }

  /// Blocks the node's next call to user code for the given nanoseconds, occupying the simulated
  /// thread that made it. The call takes effect when it unblocks.
  ///
  /// @param inCallback true to block a listener or callback, false to block the state machine
  record ForeignBlocks(NodeId node, boolean inCallback, long nanos) implements ForeignFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      SimulatedNode machine = cluster.node(slot);
      SimulatedEnvironment environment = machine.environment();
      if (environment == null) {
        return () -> {};
      }
      Marks marks = cluster.simulation().marks();
      // Count long blocks, which test that other calls still complete while a callback is stuck.
      if (inCallback) {
        marks.hitIf(nanos > machine.settings().electionTimeoutNanos(), FaultMark.CALLBACK_BLOCKED);
      } else {
        boolean late = nanos > NodeSettings.PROPOSAL_TIMEOUT.toNanos();
        marks.hitIf(late, FaultMark.APPLY_BLOCKED_PAST_DEADLINE);
        if (nanos > ClientSettings.MAX_CALL_NANOS) {
          Simulation simulation = cluster.simulation();
          simulation.world(
              simulation.now() + nanos,
              slot,
              "apply has stood",
              () ->
                  marks.hitIf(
                      isApplyBlocked(cluster, environment),
                      FaultMark.APPLY_STOOD_PAST_ALL_DEADLINES));
        }
      }
      environment.stage(inCallback ? Stage.CALLBACK : Stage.APPLY).nextStands(nanos);
      return () -> {};
    }
  }

  private static boolean isApplyBlocked(Cluster cluster, SimulatedEnvironment environment) {
    return !cluster.isHealed() && environment.stage(Stage.APPLY).stands();
  }

  /// Makes the state machine take the given nanoseconds for each batch or query.
  record SlowApply(NodeId node, long nanos) implements ForeignFault {
    @Override
    public Runnable strike(Cluster cluster) {
      SimulatedNode machine = cluster.node(cluster.slot(node));
      SimulatedEnvironment environment = machine.environment();
      if (environment == null) {
        return () -> {};
      }
      long before = cluster.referenceLog().lastIndex();
      environment.stage(Stage.APPLY).eachStands(nanos);
      return () -> {
        environment.stage(Stage.APPLY).release();
        boolean served = cluster.referenceLog().lastIndex() > before;
        cluster.simulation().marks().hitIf(served, FaultMark.COMMITTED_WHILE_APPLY_IS_SLOW);
      };
    }
  }
}
