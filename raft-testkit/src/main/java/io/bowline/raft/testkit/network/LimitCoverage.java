package io.bowline.raft.testkit.network;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import io.bowline.raft.testkit.simulation.Marks;
import java.util.List;
import java.util.Map;

/** Which bound a call was refused for. */
public enum LimitCoverage implements Mark {
  /** A call was refused because of the bytes of those taken before it. */
  LIMIT_UNCOMMITTED_BYTES(FaultArea.NETWORK, FaultArea.NODE),
  /** Because of their number. */
  LIMIT_PENDING_PROPOSALS(),
  /** Because of those that wait for the raft stage. */
  LIMIT_MAILBOX_ITEMS(FaultArea.NODE),
  /** Because of the reads that wait. */
  LIMIT_WAITING_READS(),
  /** A client had as many calls without an outcome as it allows itself. */
  LIMIT_CLIENT_CALLS(),
  /** Or as many bytes of them. */
  LIMIT_CLIENT_BYTES(),
  /** A group had as many sessions as it may. */
  LIMIT_SESSIONS(FaultArea.CLIENT),
  /** A session had as many replies as are kept for it, or all of them as many bytes. */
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

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<FaultArea> needs;

  LimitCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }

  /** A call was refused: by which limit, if it was one. */
  public static void refused(Marks marks, Refusal refusal) {
    if (refusal instanceof Refusal.Overloaded over) {
      Mark limit = LIMITS.get(over.limit());
      if (limit != null) { // the pace of apply has no number
        marks.hit(limit);
      }
    }
  }
}
