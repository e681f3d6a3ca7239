package io.bowline.raft.testkit.checks.leader;

import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;

/// Checks that a leader steps down after an election timeout without replies from a quorum, because
/// it could not commit new proposals (Raft thesis, section 6.2). The check runs once per heartbeat
/// round and allows for clock drift and scheduling delay. Also checks that a quorum confirms each
/// linearizable read.
public final class LeaderStepDownChecks implements SimulatedNetwork.Observer {
  /// Extra time allowed because the leader's tasks may be scheduled late.
  private static final long SLACK_NANOS = 100_000_000L;

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final long[] stepDownNanos;

  /// Time of the last append or heartbeat reply, by receiver and sender.
  private final long[][] lastReplyAt;

  /// Time of the last heartbeat reply, by receiver and sender.
  private final long[][] lastHeartbeatReplyAt;

  /// By leader and peer, whether the leader has offered to quiesce since its last heartbeat.
  private final boolean[][] quiescent;

  private final long[] term;
  private final long[] leadsSince;
  private final long[] lastCheckedAt;
  private boolean checksQuorum = true;

  public LeaderStepDownChecks(
      Simulation simulation, ProtocolChecks protocol, ConfiguredNodeLimits[] settings) {
    this.simulation = simulation;
    this.protocol = protocol;
    int nodes = settings.length;
    this.lastReplyAt = new long[nodes][nodes];
    this.lastHeartbeatReplyAt = new long[nodes][nodes];
    this.quiescent = new boolean[nodes][nodes];
    this.term = new long[nodes];
    this.leadsSince = new long[nodes];
    this.lastCheckedAt = new long[nodes];
    this.stepDownNanos = new long[nodes];
    // Extend each timeout by a tenth, because the node's clock may run 5% slow.
    for (int slot = 0; slot < nodes; slot++) {
      long timeout = settings[slot].electionTimeoutNanos();
      stepDownNanos[slot] = timeout + timeout / 10 + 30 * settings[slot].stageNanos() + SLACK_NANOS;
    }
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    if (message instanceof Message.HeartbeatReply
        || message instanceof Message.AppendReply
        || message instanceof Message.QuiesceReply) {
      lastReplyAt[to][from] = simulation.now();
    }
    if (message instanceof Message.HeartbeatReply) {
      lastHeartbeatReplyAt[to][from] = simulation.now();
    }
  }

  /// A probe reply keeps a quiescent leader in office, but confirms no read (protocol.md rule 37).
  @Override
  public void probeAnswered(int from, int to) {
    if (quiescent[to][from]) {
      lastReplyAt[to][from] = simulation.now();
    }
  }

  /// Checks that a quorum acknowledged a heartbeat after the read was requested (Raft thesis,
  /// section 6.4).
  public void checkRead(int slot, long askedAt) {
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
    if (message instanceof Message.Quiesce || message instanceof Message.Heartbeat) {
      quiescent[from][to] = message instanceof Message.Quiesce;
    }
    if (!(message instanceof Message.Heartbeat) || lastCheckedAt[from] == simulation.now()) {
      return;
    }
    lastCheckedAt[from] = simulation.now();
    if (message.term() > term[from]) {
      term[from] = message.term();
      leadsSince[from] = simulation.now();
    }
    long cutoff = simulation.now() - stepDownNanos[from];
    if (checksQuorum
        && leadsSince[from] < cutoff
        && protocol.persistence().ranSince(from, cutoff)
        && !hasQuorum(from, lastReplyAt[from], cutoff)) {
      throw protocol.fail(
          "LOST_QUORUM",
          from,
          "is still leader of term "
              + term[from]
              + ", but no quorum has replied since "
              + cutoff / 1e9
              + " s");
    }
  }

  /// Whether the node has received heartbeat replies from a quorum since the given time.
  public boolean isConfirmed(int slot, long since) {
    return hasQuorum(slot, lastHeartbeatReplyAt[slot], since);
  }

  /// Stops requiring a leader to step down when it loses contact with a quorum, for runs that turn
  /// that feature (check-quorum) off. Reads are still checked.
  public void disableStepDownCheck() {
    checksQuorum = false;
  }

  /// Returns when the leader last received a reply from the peer.
  long lastReplyAt(int leader, int peer) {
    return lastReplyAt[leader][peer];
  }

  /// Whether the node and the peers that replied since the given time form a quorum, under any
  /// membership that the node may have used.
  private boolean hasQuorum(int slot, long[] replyTimes, long since) {
    return protocol.isQuorumWith(slot, since, voter -> replyTimes[voter] >= since);
  }
}
