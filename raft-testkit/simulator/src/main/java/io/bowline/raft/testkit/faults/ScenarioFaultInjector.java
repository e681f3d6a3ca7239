package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.function.BooleanSupplier;

/// Injects network faults around one target node and schedules the steps of a fault scenario.
/// [#end] removes its partitions and cancels the remaining steps.
final class ScenarioFaultInjector {
  private final Cluster cluster;
  private final int target;
  private final boolean[] blockedLinks;
  private boolean writesBlocked;
  private boolean ended;

  ScenarioFaultInjector(Cluster cluster, int target) {
    this.cluster = cluster;
    this.target = target;
    this.blockedLinks = new boolean[cluster.size()];
  }

  /// Blocks or unblocks traffic in both directions between the scenario's target node and another
  /// node. Clients are unaffected.
  void setLinkBlocked(int other, boolean blocked) {
    if (other != target && blockedLinks[other] != blocked) {
      blockedLinks[other] = blocked;
      cluster.network().block(target, other, blocked);
      cluster.network().block(other, target, blocked);
    }
  }

  void setIsolated(boolean blocked) {
    for (int other = 0; other < blockedLinks.length; other++) {
      setLinkBlocked(other, blocked);
    }
  }

  /// Sets whether sends from the target to its peers, and from its peers to the target, fail
  /// immediately.
  void failSends(boolean out, boolean in) {
    double[][] failures = cluster.network().rates().failures;
    for (int other = 0; other < blockedLinks.length; other++) {
      failures[target][other] = out && !isOver() ? 1 : 0;
      failures[other][target] = in && !isOver() ? 1 : 0;
    }
  }

  /// Starts holding back all messages from the scenario's target node to other nodes, or releases
  /// them for delivery.
  void delayAll(boolean held) {
    for (int other = 0; other < blockedLinks.length; other++) {
      if (other != target) {
        cluster.network().delay(target, other, held);
      }
    }
  }

  /// Blocks or unblocks writes. While they are blocked, only queries are generated and clients
  /// cannot reach nodes to retry commands.
  void blockWrites(boolean blocked) {
    if (blocked != writesBlocked) {
      writesBlocked = blocked;
      cluster.history().requestGenerator().onlyQueries(blocked);
      for (int client = blockedLinks.length; client < cluster.machines(); client++) {
        for (int node = 0; node < blockedLinks.length; node++) {
          cluster.network().block(client, node, blocked);
        }
      }
    }
  }

  /// Runs the action after a delay, unless the scenario has ended by then.
  void schedule(long nanos, Runnable action) {
    Simulation simulation = cluster.simulation();
    simulation.world(
        simulation.now() + nanos,
        target,
        "storm",
        () -> {
          if (!isOver()) {
            action.run();
          }
        });
  }

  /// Runs the action at the given interval, but at most once a millisecond, until the scenario
  /// ends.
  void repeat(long nanos, Runnable action) {
    schedule(
        Math.max(nanos, 1_000_000),
        () -> {
          action.run();
          repeat(nanos, action);
        });
  }

  /// Polls the condition and runs the action once it holds.
  void runWhen(BooleanSupplier condition, Runnable action) {
    if (condition.getAsBoolean()) {
      action.run();
    } else {
      schedule(TimingStorm.POLL_NANOS, () -> runWhen(condition, action));
    }
  }

  private boolean isOver() {
    return ended || cluster.isHealed();
  }

  void end() {
    setIsolated(false);
    blockWrites(false);
    ended = true;
  }
}
