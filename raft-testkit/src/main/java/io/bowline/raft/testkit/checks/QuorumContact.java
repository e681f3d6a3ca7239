package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.Message;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.Arrays;

/**
 * A leader that no quorum answers leads on for an election timeout at most (thesis §6.2): what it
 * would take from callers meanwhile is not committed. Seen on the wire, once a round.
 */
public final class QuorumContact implements SimulatedNetwork.Observer {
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

  public QuorumContact(Simulation simulation, ProtocolChecks protocol, NodeBounds[] settings) {
    this.simulation = simulation;
    this.protocol = protocol;
    int nodes = settings.length;
    this.heard = new long[nodes][nodes];
    this.confirmed = new long[nodes][nodes];
    this.term = new long[nodes];
    this.leadsSince = new long[nodes];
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
    if (confirmed.length > 1 && ofQuorum(confirmed[slot]) < askedAt) {
      throw protocol.fail(
          "READ_CONFIRMED",
          slot,
          "answers a read of " + askedAt / 1e9 + " s, no quorum has answered a heartbeat since");
    }
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (!(message instanceof Message.Heartbeat) || to != (from == 0 ? 1 : 0)) {
      return;
    }
    if (message.term() > term[from]) {
      term[from] = message.term();
      leadsSince[from] = simulation.now();
    }
    long alone = simulation.now() - Math.max(leadsSince[from], ofQuorum(heard[from]));
    boolean knows = protocol.promises().ranSince(from, simulation.now() - patience[from]);
    if (alone > patience[from] && knows) {
      throw protocol.fail(
          "LOST_QUORUM",
          from,
          "leads on in term " + term[from] + ", no quorum has answered for " + alone / 1e9 + " s");
    }
  }

  /** When it had last heard so many others that they are a quorum with itself. */
  private static long ofQuorum(long[] ofEach) {
    long[] times = ofEach.clone();
    Arrays.sort(times);
    return times[times.length - times.length / 2];
  }
}
