package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.function.BooleanSupplier;

/**
 * Injects network faults around one target node and schedules the steps of a fault scenario. {@link
 * #end} removes its partitions and cancels the remaining steps.
 */
final class ScenarioFaultInjector {
  private final Cluster cluster;
  private final int middle;
  private final boolean[] cut;
  private boolean writersAreAway;
  private boolean ended;

  ScenarioFaultInjector(Cluster cluster, int middle) {
    this.cluster = cluster;
    this.middle = middle;
    this.cut = new boolean[cluster.size()];
  }

  /**
   * Blocks or unblocks both directions between the target and another node. Clients are unaffected.
   */
  void cut(int other, boolean blocked) {
    if (other != middle && cut[other] != blocked) {
      cut[other] = blocked;
      cluster.network().block(middle, other, blocked);
      cluster.network().block(other, middle, blocked);
    }
  }

  void cutFromAll(boolean blocked) {
    for (int other = 0; other < cut.length; other++) {
      cut(other, blocked);
    }
  }

  /**
   * Sets whether sends from the target to its peers, and from its peers to the target, fail
   * immediately.
   */
  void fail(boolean out, boolean in) {
    double[][] failures = cluster.network().rates().failures;
    for (int other = 0; other < cut.length; other++) {
      failures[middle][other] = out && !isOver() ? 1 : 0;
      failures[other][middle] = in && !isOver() ? 1 : 0;
    }
  }

  /** Holds or releases the target's messages to other nodes. */
  void delayAll(boolean held) {
    for (int other = 0; other < cut.length; other++) {
      if (other != middle) {
        cluster.network().delay(middle, other, held);
      }
    }
  }

  /**
   * Blocks or unblocks writes. While they are blocked, only queries are generated and clients
   * cannot reach nodes to retry commands.
   */
  void keepWritersAway(boolean away) {
    if (away != writersAreAway) {
      writersAreAway = away;
      cluster.history().questions().onlyQueries(away);
      for (int client = cut.length; client < cluster.machines(); client++) {
        for (int node = 0; node < cut.length; node++) {
          cluster.network().block(client, node, away);
        }
      }
    }
  }

  /** Runs the action after a delay, unless the scenario has ended by then. */
  void later(long nanos, Runnable next) {
    Simulation simulation = cluster.simulation();
    simulation.world(
        simulation.now() + nanos,
        middle,
        "storm",
        () -> {
          if (!isOver()) {
            next.run();
          }
        });
  }

  /** Polls the condition and runs the action once it holds. */
  void look(BooleanSupplier isSo, Runnable next) {
    if (isSo.getAsBoolean()) {
      next.run();
    } else {
      later(TimingStorm.LOOK_NANOS, () -> look(isSo, next));
    }
  }

  private boolean isOver() {
    return ended || cluster.isHealed();
  }

  void end() {
    cutFromAll(false);
    keepWritersAway(false);
    ended = true;
  }
}
