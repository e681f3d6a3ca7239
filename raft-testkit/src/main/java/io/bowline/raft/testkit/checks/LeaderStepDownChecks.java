package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.Message;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Simulation;

/**
 * Checks that a leader steps down after an election timeout without replies from a quorum, because
 * it could not commit new proposals (Raft thesis, section 6.2). The check runs once per heartbeat
 * round and allows for clock drift and scheduling delay. Also checks that a quorum confirms each
 * linearizable read.
 */
public final class LeaderStepDownChecks implements SimulatedNetwork.Observer {
  /** Allowance for scheduling delay in the leader's stages. */
  private static final long LATE_NANOS = 100_000_000L;

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final long[] patience;

  /** Time of the last append or heartbeat reply, by receiver and sender. */
  private final long[][] heard;

  /** Time of the last heartbeat reply, by receiver and sender. */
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
    for (int slot = 0; slot < nodes; slot++) { // The node's clock may run 5% slow.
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
   * Checks that a quorum acknowledged a heartbeat after the read was requested (Raft thesis,
   * section 6.4).
   */
  public void read(int slot, long askedAt) {
    if (!isConfirmed(slot, askedAt)) {
      throw protocol.fail(
          "READ_CONFIRMED",
          slot,
          "served a read requested at "
              + askedAt / 1e9
              + " s, but no quorum has acknowledged a heartbeat since then");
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
          "is still leader of term "
              + term[from]
              + ", but no quorum has replied since "
              + lately / 1e9
              + " s");
    }
  }

  /** Whether the node has received heartbeat replies from a quorum since the given time. */
  boolean isConfirmed(int slot, long since) {
    return hasQuorum(slot, confirmed[slot], since);
  }

  /** Disables the step-down check for runs without check-quorum. Reads are still checked. */
  public void leadersMayLeadOn() {
    checksQuorum = false;
  }

  /** Returns when the leader last received a reply from the peer. */
  long heard(int leader, int peer) {
    return heard[leader][peer];
  }

  /**
   * Whether the node and the peers that replied since the given time form a quorum, under any
   * membership that the node may have used.
   */
  private boolean hasQuorum(int slot, long[] ofEach, long since) {
    return protocol.isQuorumWith(slot, since, voter -> ofEach[voter] >= since);
  }
}
