package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.testkit.checks.coverage.ReplicationCoverage;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;

/// Checks one node against durability.md rule O5. A leader may apply the entries that it has
/// committed before its own log has stored them. It must wait for the log at a membership entry,
/// and if its database cannot hold writes. A follower always waits.
///
/// - `APPLIED_IS_DURABLE`: the node has waited wherever it must.
/// - `LOG_FIRST`: no published snapshot, database write or sync contains an unstored entry.
/// - `HINTS_ARE_DURABLE`, in [StorageChecks]: neither does a stored commit index.
public final class UnstoredEntryChecks {
  private final ProtocolChecks protocol;
  private final int slot;

  private boolean isLeading;

  /// The highest index that the running process has committed as the leader.
  private long leaderCommitIndex;

  private boolean acceptsUnstored = true;

  /// The last command that the running process has answered before storing it, or 0.
  private long earlyReplyIndex;

  UnstoredEntryChecks(ProtocolChecks protocol, int slot) {
    this.protocol = protocol;
    this.slot = slot;
  }

  /// Resets the state after a new process has recovered the log.
  void opened() {
    protocol
        .marks()
        .hitIf(!isStored(earlyReplyIndex), ReplicationCoverage.LEADER_LOST_ACKNOWLEDGED_ENTRY);
    earlyReplyIndex = 0;
    isLeading = false;
    leaderCommitIndex = 0;
  }

  public void setLeading(boolean leading) {
    isLeading = leading;
  }

  /// Records whether the state is on the heap, or in a database that can hold writes.
  public void setAcceptsUnstored(boolean accepts) {
    acceptsUnstored = accepts;
  }

  void onCommitted(long index) {
    leaderCommitIndex = isLeading ? index : leaderCommitIndex;
  }

  /// Records that the node is the first to apply a client's command.
  public void onReplied(long index) {
    if (!isStored(index)) {
      protocol.marks().hit(ReplicationCoverage.REPLIED_BEFORE_STORED);
      earlyReplyIndex = index;
    }
  }

  /// Returns the last entry that the node must have stored before it applies up to the index.
  long requiredIndex(long applied) {
    if (!acceptsUnstored || applied > leaderCommitIndex) {
      return applied;
    }
    long required = 0;
    for (ReferenceMembershipHistory.Committed membership : protocol.members().history()) {
      required = membership.index() <= applied ? membership.index() : required;
    }
    return required;
  }

  /// Whether the durable log or a snapshot has the committed entry, or a fault may have hit them.
  public boolean isStored(long index) {
    return protocol.node(slot).durable().log().termAt(index) == protocol.committed().termAt(index)
        || protocol.isCorrupted(slot)
        || protocol.retainedLogs().hasSnapshotAt(slot, index);
  }

  /// Checks an action that can make the effects of the entries up to the index durable.
  public void requireStored(long index, String action) {
    if (!isStored(index)) {
      throw protocol.fail(
          "LOG_FIRST",
          slot,
          action
              + " up to index "
              + index
              + ", but its durable log is "
              + protocol.node(slot).durable().log());
    }
  }
}
