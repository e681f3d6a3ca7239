package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.Message;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.List;

/**
 * In calm leaders stay and followers keep up: nobody campaigns who hears a leader, no term changes,
 * and what was committed is durable and applied everywhere a heartbeat and a call's time later,
 * also while it writes all the time.
 */
final class FaultFreeStabilityChecks implements FaultFreeListener, SimulatedNetwork.Observer {
  private final Cluster cluster;
  private final Simulation simulation;
  private final FaultFreeCallChecks calls;
  private final long heartbeat;
  private int phase;
  private long term;

  FaultFreeStabilityChecks(Cluster cluster, ClusterSettings settings, FaultFreeCallChecks calls) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.calls = calls;
    this.heartbeat =
        settings.nodes().stream().mapToLong(NodeSettings::heartbeatNanos).max().orElse(0);
  }

  @Override
  public void calmBegins(long now) {
    phase++;
    term = simulation.marks().newestTerm;
    mark(phase);
  }

  @Override
  public void calmEnds(long now) {
    phase++;
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (!cluster.calm().isCalm() || !cluster.calm().takesPart(from)) {
      return;
    }
    if (message instanceof Message.PreVote || message instanceof Message.RequestVote) {
      throw simulation.failure(
          "CALM_NO_CAMPAIGN", cluster.id(from) + " hears its leader and sends " + message);
    }
    if (message.term() > term) {
      throw simulation.failure(
          "CALM_LEADER_STAYS",
          cluster.id(from) + " speaks for term " + message.term() + ", it was " + term);
    }
  }

  @Override
  public void overloaded(int client, Refusal.Overloaded over) {
    cluster.calm().overloaded(client, over);
  }

  /**
   * That node says that it leads no more. Before calm has begun it may have met a later term; of
   * itself it steps down only for what was wrong in the last election timeouts, or because an
   * operator has made it a learner.
   */
  void leadershipLost(int slot, long lostTerm) {
    FaultFreePhases phases = cluster.calm();
    boolean ofItself =
        phases.isUnhinderedFor(2 * phases.patienceNanos())
            && isNewest(lostTerm)
            && !phases.goes(slot);
    if (phases.takesPart(slot) && (phases.isCalm() || ofItself)) {
      throw simulation.failure(
          "CALM_LEADER_STAYS", cluster.id(slot) + " steps down in term " + lostTerm);
    }
  }

  private boolean isNewest(long ofTerm) {
    for (int slot = 0; slot < cluster.size(); slot++) {
      if (cluster.protocol().node(slot).durable().ballot().term() > ofTerm) {
        return false;
      }
    }
    return true;
  }

  /** What is committed now must be everywhere in time; then the next look begins. */
  private void mark(int mine) {
    long applied = cluster.ghost().lastIndex();
    long committed = cluster.protocol().commitIndex();
    long patience = heartbeat + heartbeat / 10 + calls.worstNow();
    List<Long> least =
        cluster.nodes().stream().map(node -> least(node, applied, patience)).toList();
    simulation.world(
        simulation.now() + patience,
        -1,
        "kept up?",
        () -> {
          if (mine == phase) {
            cluster
                .nodes()
                .forEach(node -> requireKeptUp(node, least.get(node.slot()), committed, patience));
            mark(mine);
          }
        });
  }

  /**
   * So far it must have applied then. A slow state machine may be slower than the group writes: it
   * takes an entry in three turns at least.
   */
  private static long least(SimulatedNode node, long applied, long patience) {
    long turn = node.settings().applyNanos() + node.settings().stageNanos() + 1;
    return Math.min(applied, node.lastApplied() + patience / (3 * turn));
  }

  private void requireKeptUp(SimulatedNode node, long applied, long committed, long patience) {
    int slot = node.slot();
    if (!cluster.calm().takesPart(slot)) {
      return;
    }
    long durable = cluster.protocol().node(slot).durable().log().last();
    if (node.lastApplied() < applied || durable < committed) {
      throw simulation.failure(
          "CALM_KEEPS_UP",
          cluster.id(slot)
              + (" has applied " + node.lastApplied() + " of " + applied)
              + (" and holds " + durable + " of " + committed)
              + (" that were committed " + patience / 1e6 + " ms ago"));
    }
  }
}
