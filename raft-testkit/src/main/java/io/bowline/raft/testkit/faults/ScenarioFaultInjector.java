package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.function.BooleanSupplier;

/** The changes that a storm makes around one node, and takes back when it ends. */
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

  /** Cuts the paths between it and that node, both ways, or opens them; clients reach both. */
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

  /** Whether what it sends to other nodes is dropped at once, and what they send to it. */
  void fail(boolean out, boolean in) {
    double[][] failures = cluster.network().rates().failures;
    for (int other = 0; other < cut.length; other++) {
      failures[middle][other] = out && !isOver() ? 1 : 0;
      failures[other][middle] = in && !isOver() ? 1 : 0;
    }
  }

  /** Holds what it sends to the other nodes, or lets it arrive. */
  void delayAll(boolean held) {
    for (int other = 0; other < cut.length; other++) {
      if (other != middle) {
        cluster.network().delay(middle, other, held);
      }
    }
  }

  /** No new command is asked, and no client reaches a node with one that it repeats. */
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

  /** Does it after so long, unless the storm has ended. */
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

  /** Does it once that is so. */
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
