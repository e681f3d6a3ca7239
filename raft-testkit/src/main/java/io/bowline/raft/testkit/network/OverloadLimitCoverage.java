package io.bowline.raft.testkit.network;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import io.bowline.raft.testkit.simulation.Marks;
import java.util.List;
import java.util.Map;

/** Coverage points for the limits that can cause an overload refusal. */
public enum OverloadLimitCoverage implements Mark {
  /** A node reached its limit on uncommitted bytes. */
  LIMIT_UNCOMMITTED_BYTES(FaultArea.NETWORK, FaultArea.NODE),
  /** A node reached its limit on pending proposals. */
  LIMIT_PENDING_PROPOSALS(),
  /** A node reached its limit on calls queued for the Raft stage. */
  LIMIT_MAILBOX_ITEMS(FaultArea.NODE),
  /** A node reached its limit on waiting reads. */
  LIMIT_WAITING_READS(),
  /** A client reached its limit on outstanding calls. */
  LIMIT_CLIENT_CALLS(),
  /** A client reached its limit on outstanding bytes. */
  LIMIT_CLIENT_BYTES(),
  /** A group reached its session limit. */
  LIMIT_SESSIONS(FaultArea.CLIENT),
  /** Cached replies reached the per-session count limit or the total size limit. */
  LIMIT_SESSION_REPLIES(FaultArea.CLIENT);

  private static final Map<String, Mark> LIMITS =
      Map.of(
          "maxUncommittedBytes", LIMIT_UNCOMMITTED_BYTES,
          "maxPendingProposals", LIMIT_PENDING_PROPOSALS,
          "maxMailboxItems", LIMIT_MAILBOX_ITEMS,
          "maxWaitingReads", LIMIT_WAITING_READS,
          "maxInFlight", LIMIT_CLIENT_CALLS,
          "maxInFlightBytes", LIMIT_CLIENT_BYTES,
          "maxSessions", LIMIT_SESSIONS,
          "maxRepliesPerSession", LIMIT_SESSION_REPLIES,
          "maxReplyBytes", LIMIT_SESSION_REPLIES);

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
  private final List<FaultArea> needs;

  OverloadLimitCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }

  /** Records the limit that caused a refusal, if any. */
  public static void refused(Marks marks, Refusal refusal) {
    if (refusal instanceof Refusal.Overloaded over) {
      Mark limit = LIMITS.get(over.limit());
      if (limit != null) { // Some causes, such as slow apply, have no coverage point.
        marks.hit(limit);
      }
    }
  }
}
