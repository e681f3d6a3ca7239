package io.bowline.raft.testkit.checks.messages;

import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Checks that nodes do not flood the network: every reply must answer a request, and a leader must
/// wait for its timer or for a reply before it sends more heartbeats.
public final class MessageRateChecks implements SimulatedNetwork.Observer {
  /// No simulated clock runs faster than this multiple of virtual time.
  static final double MAX_CLOCK_RATE = 1.06;

  /// The heartbeat rounds for reads that may be unconfirmed at once (protocol.md rule 12).
  static final int MAX_EARLY_HEARTBEATS = 16;

  private static final long NEVER = Long.MIN_VALUE / 2;

  private final Simulation simulation;
  private final ConfiguredNodeLimits[] settings;

  // The matrices are indexed by sender, then receiver.
  private final long[][] repliesOwed;
  private final long[][] lastHeartbeatAt;
  private final Message.@Nullable ReadIndexReply[][] lastReadIndex;

  /// Heartbeats sent before they were due, since the leader last received a heartbeat reply.
  private final int[][] earlyHeartbeats;

  private final long[] heartbeatTerm;

  /// Whether heartbeats are due at multiples of the interval, as in groups that may quiesce.
  private boolean aligned;

  public MessageRateChecks(Simulation simulation, ConfiguredNodeLimits[] settings) {
    this.simulation = simulation;
    this.settings = settings;
    int nodes = settings.length;
    this.repliesOwed = new long[nodes][nodes];
    this.lastReadIndex = new Message.ReadIndexReply[nodes][nodes];
    this.lastHeartbeatAt = new long[nodes][nodes];
    this.earlyHeartbeats = new int[nodes][nodes];
    this.heartbeatTerm = new long[nodes];
  }

  /// Expects heartbeats at multiples of the interval, so a late one shortens the next gap.
  public MessageRateChecks withAlignedHeartbeats(boolean enabled) {
    aligned = enabled;
    return this;
  }

  private static boolean isRequest(Message message) {
    return message instanceof Message.AppendEntries
        || message instanceof Message.Heartbeat
        || message instanceof Message.SnapshotChunk
        || message instanceof Message.Release
        || message instanceof Message.Quiesce
        || message instanceof Message.ReadIndex
        || message instanceof Message.PreVote
        || message instanceof Message.RequestVote;
  }

  @Override
  public void sent(int from, int to, Message message) {
    boolean unsolicited =
        isRequest(message)
            || message instanceof Message.StateLostReply
            || message instanceof Message.TimeoutNow;
    if (message instanceof Message.ReadIndexReply reply) {
      // The last answer may be repeated once for each higher commit index (protocol.md rule 33).
      Message.ReadIndexReply last = lastReadIndex[from][to];
      unsolicited =
          last != null && last.question() == reply.question() && last.index() < reply.index();
      lastReadIndex[from][to] = reply;
    }
    if (message instanceof Message.Heartbeat) {
      checkHeartbeat(from, to, message.term());
    } else if (!unsolicited && --repliesOwed[from][to] < 0) {
      throw simulation.failure(
          "ANSWERED_ONCE",
          Names.id(from) + " sent " + Names.id(to) + " a reply without a request: " + message);
    }
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    if (isRequest(message)) {
      // The last chunk of a snapshot is answered on arrival and again after installation.
      repliesOwed[to][from] += message instanceof Message.SnapshotChunk ? 2 : 1;
    } else if (message instanceof Message.HeartbeatReply
        || message instanceof Message.QuiesceReply) {
      Arrays.fill(earlyHeartbeats[to], 0);
    }
  }

  /// Checks that the leader does not send heartbeats too often. It may send a few ahead of schedule
  /// to confirm reads, but must receive a reply before it sends more.
  private void checkHeartbeat(int from, int to, long term) {
    if (term != heartbeatTerm[from]) {
      heartbeatTerm[from] = term;
      Arrays.fill(lastHeartbeatAt[from], NEVER);
      Arrays.fill(earlyHeartbeats[from], 0);
    }
    long interval = (long) (settings[from].heartbeatNanos() / MAX_CLOCK_RATE);
    long dueAt = lastHeartbeatAt[from][to] + interval;
    boolean isEarly = simulation.now() < dueAt;
    // A heartbeat for a read does not postpone an aligned one, which can then look early too.
    if (isEarly && ++earlyHeartbeats[from][to] > MAX_EARLY_HEARTBEATS + (aligned ? 1 : 0)) {
      throw FailureKind.OVERRUN.mark(
          simulation.failure(
              "HEARTBEAT_DUE",
              Names.id(from)
                  + " sent "
                  + Names.id(to)
                  + " too many heartbeats ahead of schedule without receiving a reply in between"));
    }
    if (!aligned) {
      lastHeartbeatAt[from][to] = simulation.now();
    } else if (!isEarly) {
      // Count the heartbeat as sent at the earliest time at which its interval can have begun.
      long longest = (long) (settings[from].heartbeatNanos() * MAX_CLOCK_RATE);
      lastHeartbeatAt[from][to] = Math.max(dueAt, simulation.now() - longest);
    }
  }
}
