package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.Message;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.Arrays;

/**
 * Limits how often a leader repeats itself to a follower, without modelling the leader's state.
 *
 * <p>Each replication stream has a token bucket. New entries are free. Going back to entries that
 * were already sent costs a token, and so does repeating an empty probe that has had no reply.
 * Evidence of loss fills the bucket; otherwise it refills at the rate of a leader that has fully
 * backed off. {@link SendWindowChecks} bounds the bytes in flight for each token.
 *
 * <p>The budget is per stream because healthy traffic would hide one wasteful stream in a total.
 */
public final class RetransmitBudget implements SimulatedNetwork.Observer {
  /**
   * Capacity of each token bucket. It covers the retries before the leader's backoff reaches its
   * maximum, and retries sent while a reply was already in transit.
   */
  static final int BURST = 6;

  /** The maximum backoff, in heartbeat intervals. */
  static final int HEARTBEATS_PER_TOKEN = 24;

  private static final class Bucket {
    final long term;
    final int replication;
    double tokens = BURST;
    long lastSentAt;
    long lastSentIndex;
    boolean probeUnanswered;

    Bucket(long term, int replication) {
      this.term = term;
      this.replication = replication;
    }
  }

  private final Simulation simulation;
  private final ConfiguredNodeLimits[] settings;

  /** The token bucket of the newest replication stream, by leader and follower. */
  private final Bucket[][] buckets;

  public RetransmitBudget(Simulation simulation, ConfiguredNodeLimits[] settings) {
    this.simulation = simulation;
    this.settings = settings;
    this.buckets = new Bucket[settings.length][settings.length];
    for (Bucket[] row : buckets) {
      Arrays.setAll(row, follower -> new Bucket(0, 0));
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
      return; // Ignore a message of a superseded replication stream; a slow disk read delayed it.
    }
    double heartbeats =
        (simulation.now() - bucket.lastSentAt)
            * MessageRateChecks.MAX_CLOCK_RATE
            / settings[from].heartbeatNanos();
    bucket.tokens = Math.min(BURST, bucket.tokens + heartbeats / HEARTBEATS_PER_TOKEN);
    EntryBatch entries = append.entries();
    boolean repeats =
        entries.isEmpty() ? bucket.probeUnanswered : append.prev().index() < bucket.lastSentIndex;
    if (repeats && --bucket.tokens < 0) {
      throw simulation.failure(
          "RETRANSMIT_BUDGET",
          Names.id(from)
              + " keeps retransmitting to "
              + Names.id(to)
              + " without a rejection or enough backoff: "
              + append);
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
        bucket.tokens = BURST;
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
