package io.bowline.raft.testkit.checks.messages;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.Arrays;

/// Checks that a leader does not retransmit to a follower too often, judging by its messages alone.
///
/// The traffic from a leader to each follower has a token bucket. Sending new entries is free.
/// Going back to entries that were already sent costs a token, and so does repeating an unanswered
/// empty AppendEntries. The bucket is filled whenever the leader has evidence that a message was
/// lost; otherwise it gains one token per maximum backoff interval. [SendWindowChecks] limits how
/// many bytes each retransmission may send.
///
/// Each follower has its own bucket, because healthy traffic to the others would hide the waste in
/// a total.
public final class RetransmitBudget implements SimulatedNetwork.Observer {
  /// Capacity of each token bucket. It covers the retries before the leader's backoff reaches its
  /// maximum, and retries sent while a reply was already in transit.
  static final int BURST = 6;

  /// The maximum backoff, in heartbeat intervals.
  static final int HEARTBEATS_PER_TOKEN = 24;

  private static final class Bucket {
    final long term;
    final int replication;
    double tokens = BURST;
    long lastSentAt;
    long lastSentIndex;
    boolean probeUnanswered;
    int rejectionsSinceSend;

    Bucket(long term, int replication) {
      this.term = term;
      this.replication = replication;
    }
  }

  private final Simulation simulation;
  private final ConfiguredNodeLimits[] settings;

  /// The remaining allowance of retransmissions, indexed by leader and follower. It is replaced
  /// when the leader restarts replication to that follower.
  private final Bucket[][] buckets;

  public RetransmitBudget(Simulation simulation, ConfiguredNodeLimits[] settings) {
    this.simulation = simulation;
    this.settings = settings;
    this.buckets = new Bucket[settings.length][settings.length];
    for (Bucket[] row : buckets) {
      Arrays.setAll(row, _ -> new Bucket(0, 0));
    }
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (!(message instanceof Message.AppendEntries append)) {
      return;
    }
    Bucket bucket = buckets[from][to];
    if (append.term() != bucket.term || append.replication() > bucket.replication) {
      bucket = new Bucket(append.term(), append.replication());
      buckets[from][to] = bucket;
    } else if (append.replication() < bucket.replication) {
      // Ignore this message: the leader has restarted replication to the follower since preparing
      // it, and a slow disk read delayed it.
      return;
    }
    double heartbeats =
        (simulation.now() - bucket.lastSentAt)
            * MessageRateChecks.MAX_CLOCK_RATE
            / settings[from].heartbeatNanos();
    if (bucket.tokens < BURST) {
      bucket.tokens = Math.min(BURST, bucket.tokens + heartbeats / HEARTBEATS_PER_TOKEN);
    }
    bucket.rejectionsSinceSend = 0;
    EntryBatch entries = append.entries();
    boolean repeats =
        entries.isEmpty() ? bucket.probeUnanswered : append.prev().index() < bucket.lastSentIndex;
    if (repeats && --bucket.tokens < 0) {
      throw FailureKind.OVERRUN.mark(
          simulation.failure(
              "RETRANSMIT_BUDGET",
              Names.id(from)
                  + " keeps retransmitting to "
                  + Names.id(to)
                  + " without a rejection or enough backoff: "
                  + append));
    }
    bucket.lastSentAt = simulation.now();
    bucket.lastSentIndex = entries.isEmpty() ? append.prev().index() : entries.lastIndex();
    bucket.probeUnanswered = entries.isEmpty();
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    if (message instanceof Message.AppendReply reply) {
      Bucket bucket = buckets[to][from];
      bucket.probeUnanswered = false;
      if (!reply.matched()) {
        // Rejections can queue up, as during a pause. The leader may then go back twice for each:
        // to probe, and to resume after a reordered acknowledgement.
        bucket.tokens = BURST + 2.0 * bucket.rejectionsSinceSend++;
      }
    }
  }

  @Override
  public void refused(int from, int to, Message message) {
    if (message instanceof Message.AppendEntries) {
      buckets[from][to].tokens = BURST;
    }
  }

  @Override
  public void altered(int from, int to) {
    buckets[to][from].tokens = BURST;
  }
}
