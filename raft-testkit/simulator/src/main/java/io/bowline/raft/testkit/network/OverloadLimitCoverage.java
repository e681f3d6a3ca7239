package io.bowline.raft.testkit.network;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.internal.LimitNames;
import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;
import java.util.Map;

/// The limits at which a node or client rejects a call as overloaded. A large batch of simulation
/// runs must reach each of them at least once.
public enum OverloadLimitCoverage implements Mark {
  /// A node reached its limit on uncommitted bytes.
  LIMIT_UNCOMMITTED_BYTES(FaultArea.NETWORK, FaultArea.NODE),
  /// A node reached its limit on pending proposals.
  LIMIT_PENDING_PROPOSALS(),
  /// A node reached its limit on calls that are queued for processing by its Raft logic.
  LIMIT_MAILBOX_ITEMS(FaultArea.NODE),
  /// A node reached its limit on waiting reads.
  LIMIT_WAITING_READS(),
  /// A client reached its limit on outstanding calls.
  LIMIT_CLIENT_CALLS(),
  /// A client reached its limit on outstanding bytes.
  LIMIT_CLIENT_BYTES(),
  /// A group reached its session limit.
  LIMIT_SESSIONS(FaultArea.CLIENT),
  /// The replies kept for answering client retries reached their per-session count limit or their
  /// total size limit.
  LIMIT_SESSION_REPLIES(FaultArea.CLIENT);

  private static final Map<String, Mark> LIMITS =
      Map.of(
          "maxUncommittedBytes",
          LIMIT_UNCOMMITTED_BYTES,
          "maxPendingProposals",
          LIMIT_PENDING_PROPOSALS,
          "maxMailboxItems",
          LIMIT_MAILBOX_ITEMS,
          "maxWaitingReads",
          LIMIT_WAITING_READS,
          "maxInFlight",
          LIMIT_CLIENT_CALLS,
          "maxInFlightBytes",
          LIMIT_CLIENT_BYTES,
          "maxSessions",
          LIMIT_SESSIONS,
          LimitNames.MAX_REPLIES_PER_SESSION,
          LIMIT_SESSION_REPLIES,
          LimitNames.MAX_REPLY_BYTES,
          LIMIT_SESSION_REPLIES);

  // The field is immutable, although its type is not, because it comes from List.of.
  @SuppressWarnings("ImmutableEnumChecker")
  private final List<FaultArea> needs;

  OverloadLimitCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }

  /// If a call was rejected because of overload, counts that the responsible limit was reached in
  /// this run.
  public static void refused(Marks marks, Refusal refusal) {
    if (refusal instanceof Refusal.Overloaded over) {
      Mark limit = LIMITS.get(over.limit());
      // Some causes of overload, such as a slow state machine, are not counted here.
      if (limit != null) {
        marks.hit(limit);
      }
    }
  }
}
