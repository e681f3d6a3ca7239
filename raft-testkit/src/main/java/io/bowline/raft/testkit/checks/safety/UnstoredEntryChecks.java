package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;

/**
 * Checks one node against durability.md rule O5. A leader may apply the entries that it has
 * committed before its own log has stored them. It must wait for the log at a membership entry, and
 * if its database cannot hold writes. A follower always waits.
 */
public final class UnstoredEntryChecks {
  private final ProtocolChecks protocol;
  private final int slot;

  private boolean isLeading;

  /** The highest index that the running process has committed as the leader. */
  private long leaderCommitIndex;

  private boolean acceptsUnstored = true;

  UnstoredEntryChecks(ProtocolChecks protocol, int slot) {
    this.protocol = protocol;
    this.slot = slot;
  }

  /** Resets the state when a new process opens the log. */
  void opened() {
    isLeading = false;
    leaderCommitIndex = 0;
  }

  public void setLeading(boolean leading) {
    isLeading = leading;
  }

  /** Records whether the state is on the heap, or in a database that can hold writes. */
  public void setAcceptsUnstored(boolean accepts) {
    acceptsUnstored = accepts;
  }

  void onCommitted(long index) {
    leaderCommitIndex = isLeading ? index : leaderCommitIndex;
  }

  /** Returns the last entry that the node must have stored before it applies up to the index. */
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

  /** Whether the node's durable log has the committed entry, or may have lost it to a fault. */
  public boolean isStored(long index) {
    return protocol.node(slot).durable().log().termAt(index) == protocol.committed().termAt(index)
        || protocol.isCorrupted(slot);
  }
}
