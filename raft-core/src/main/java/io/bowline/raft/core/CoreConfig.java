package io.bowline.raft.core;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;

/**
 * A core's limits, in ns and bytes.
 *
 * @param self this node
 * @param incarnation its own
 * @param heartbeatNanos between heartbeats of a leader
 * @param electionTimeoutNanos t: drawn from [t, 2t) each time; protocol 40 may add to it
 * @param maxInflightBytes entries sent to one peer and not answered
 * @param maxInflightMessages AppendEntries sent to one peer and not answered
 * @param maxBatchBytes entries in one AppendEntries
 * @param maxUncommittedBytes frames proposed and not committed
 * @param maxWaitingReads reads that wait for a round
 * @param preVote thesis §9.6
 * @param checkQuorum thesis §6.2
 * @param restAfterNanos a group rests when no call has come for so long; 0 for never
 */
public record CoreConfig(
    NodeId self,
    Incarnation incarnation,
    long heartbeatNanos,
    long electionTimeoutNanos,
    long maxInflightBytes,
    int maxInflightMessages,
    long maxBatchBytes,
    long maxUncommittedBytes,
    int maxWaitingReads,
    boolean preVote,
    boolean checkQuorum,
    long restAfterNanos) {
  private static final long RARE_NANOS = 1_000_000_000;

  /** Whether this node offers a rest, and agrees to one (protocol 36). */
  public boolean mayRest() {
    return restAfterNanos > 0;
  }

  /**
   * Whether a new connection must not wait for the next heartbeat: a middle box that forgot the one
   * before it between two heartbeats would forget this one too before it has carried any.
   */
  public boolean beatsRarely() {
    return heartbeatNanos > RARE_NANOS;
  }

  /** Time enough for an election between living nodes: those in a hurry stand up so far apart. */
  long turnNanos() {
    return electionTimeoutNanos / 40;
  }
}
