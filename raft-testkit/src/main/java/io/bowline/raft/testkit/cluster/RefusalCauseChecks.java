package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.ReadModeGenerator;
import io.bowline.raft.testkit.checks.StarvationChecks;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.Arrays;

/**
 * Says of each call, also while faults strike, whether they explain that it was refused: a leader
 * that comes or goes, a path to it that is not whole, a caller that stands still, a bound that is
 * reached.
 */
final class RefusalCauseChecks {
  /** Where more is lost, many calls in a row may be. */
  private static final double MOST_LOSS = 0.1;

  /** A question and its answer hardly ever take longer than so many mean delays. */
  private static final int DELAYS = 12;

  private final Cluster cluster;
  private final Simulation simulation;
  private final ClusterSettings settings;
  private final StarvationChecks refusals;
  private final int callers;
  private long term;
  private int leader = -1;

  RefusalCauseChecks(Cluster cluster, ClusterSettings settings) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.settings = settings;
    int nodes = settings.nodes().size();
    this.callers = nodes + settings.clients().size();
    long[] attempts = new long[callers];
    Arrays.fill(attempts, ServedGroup.PROPOSAL_TIMEOUT.toNanos());
    for (int slot = nodes; slot < callers; slot++) {
      attempts[slot] = client(slot).attemptNanos();
    }
    this.refusals = new StarvationChecks(simulation, attempts);
  }

  private ClientSettings client(int slot) {
    return settings.clients().get(slot - settings.nodes().size());
  }

  /** That caller is told that a bound is reached, and rests. */
  void overloaded(int slot) {
    refusals.explained(slot);
  }

  /** A call that was asked then has ended. */
  void ended(int slot, boolean query, long askedAt, Outcome<?> outcome) {
    look();
    if (outcome instanceof Outcome.Committed) {
      refusals.served(slot, query, askedAt);
    } else if (outcome instanceof Outcome.NotCommitted<?> not
        && (not.refusal() instanceof Refusal.Overloaded
            || ReadModeGenerator.hasNoLeases(not.refusal()))) {
      refusals.explained(slot);
    } else {
      refusals.refused(slot, query, askedAt);
    }
  }

  /** Calls end so often that nothing that lasts is missed between two of them. */
  private void look() {
    int leads = cluster.leaderSlot();
    long newest = simulation.marks().newestTerm;
    boolean isSame = leads >= 0 && leads == leader && newest == term;
    leader = leads;
    term = newest;
    boolean isWrong =
        !isSame
            || cluster.network().rates().loss > MOST_LOSS
            || cluster.node(leads).foreign().misbehaves()
            // it repeats no round that was lost, and serves others by its lease
            || cluster.node(leads).clock().standsUntil() > simulation.now();
    for (int slot = 0; slot < callers; slot++) {
      if (isWrong || isHindered(slot)) {
        refusals.explained(slot);
      }
    }
  }

  /** A node that does not lead may refuse. */
  private boolean isHindered(int slot) {
    if (slot < settings.nodes().size()) {
      return slot != leader;
    }
    SimulatedNetwork network = cluster.network();
    NetworkSettings delays = network.settings();
    long answer = DELAYS * (delays.minDelayNanos() + delays.meanDelayNanos());
    Life life = cluster.clients().get(slot - settings.nodes().size()).life();
    return client(slot).attemptNanos() < answer
        || life == null
        || life.pausedUntil() > simulation.now()
        || !network.isWhole(slot, leader)
        || !network.isWhole(leader, slot);
  }
}
