package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.Message;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Simulation;

/**
 * A leader that no quorum answers leads on for an election timeout at most (thesis §6.2): what it
 * would take from callers meanwhile is not committed. Seen on the wire, once a round.
 */
public final class LeaderStepDownChecks implements SimulatedNetwork.Observer {
  /** Its stages' turns may be late. */
  private static final long LATE_NANOS = 100_000_000L;

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final long[] patience;

  /** When each node was answered by each other one last. */
  private final long[][] heard;

  /** The same of answers to heartbeats alone. */
  private final long[][] confirmed;

  private final long[] term;
  private final long[] leadsSince;
  private final long[] lookedAt;
  private boolean checksQuorum = true;

  public LeaderStepDownChecks(
      Simulation simulation, ProtocolChecks protocol, ConfiguredNodeLimits[] settings) {
    this.simulation = simulation;
    this.protocol = protocol;
    int nodes = settings.length;
    this.heard = new long[nodes][nodes];
    this.confirmed = new long[nodes][nodes];
    this.term = new long[nodes];
    this.leadsSince = new long[nodes];
    this.lookedAt = new long[nodes];
    this.patience = new long[nodes];
    for (int slot = 0; slot < nodes; slot++) { // its clock may be 5 % slow
      long timeout = settings[slot].electionTimeoutNanos();
      patience[slot] = timeout + timeout / 10 + 30 * settings[slot].stageNanos() + LATE_NANOS;
    }
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    if (message instanceof Message.HeartbeatReply || message instanceof Message.AppendReply) {
      heard[to][from] = simulation.now();
    }
    if (message instanceof Message.HeartbeatReply) {
      confirmed[to][from] = simulation.now();
    }
  }

  /**
   * That node has answered a read of that time: a quorum must have answered it since (thesis §6.4).
   */
  public void read(int slot, long askedAt) {
    if (!isConfirmed(slot, askedAt)) {
      throw protocol.fail(
          "READ_CONFIRMED",
          slot,
          "answers a read of " + askedAt / 1e9 + " s, no quorum has answered a heartbeat since");
    }
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (!(message instanceof Message.Heartbeat) || lookedAt[from] == simulation.now()) {
      return;
    }
    lookedAt[from] = simulation.now();
    if (message.term() > term[from]) {
      term[from] = message.term();
      leadsSince[from] = simulation.now();
    }
    long lately = simulation.now() - patience[from];
    if (checksQuorum
        && leadsSince[from] < lately
        && protocol.promises().ranSince(from, lately)
        && !hasQuorum(from, heard[from], lately)) {
      throw protocol.fail(
          "LOST_QUORUM",
          from,
          "leads on in term "
              + term[from]
              + ", no quorum has answered since "
              + lately / 1e9
              + " s");
    }
  }

  /** Whether a quorum has answered heartbeats of that node since then. */
  boolean isConfirmed(int slot, long since) {
    return hasQuorum(slot, confirmed[slot], since);
  }

  /** Nodes run without check-quorum: only reads still need a quorum. */
  public void leadersMayLeadOn() {
    checksQuorum = false;
  }

  /** When the one was last answered by the other. */
  long heard(int leader, int peer) {
    return heard[leader][peer];
  }

  /**
   * Whether it has heard so many since then that they are a quorum with itself, under a membership
   * that it may have gone by meanwhile.
   */
  private boolean hasQuorum(int slot, long[] ofEach, long since) {
    return protocol.isQuorumWith(slot, since, voter -> ofEach[voter] >= since);
  }
}
