package io.bowline.raft.core;

/// Properties of its own state that the core always checks. A violation is a bug in Bowline, and
/// halts the replica.
enum Invariant {
  /// Prevents voting again in an old term. Checked in [TermState].
  TERM_GROWS("a node's term never decreases (§5.1)"),
  /// Prevents two leaders in a term. Checked in [TermState].
  ONE_VOTE_PER_TERM("a node votes for at most one candidate per term (§5.2)"),
  /// Prevents different entries with one index and term. Checked in [TermState].
  ONE_LEADER_PER_TERM("a term has at most one leader (§5.2)"),
  /// Prevents applying an entry twice. Checked in [CoreState].
  COMMIT_GROWS("commitIndex never decreases while the process runs (§5.3)"),
  /// Prevents applying a missing entry. Checked in [CoreState].
  COMMIT_WITHIN_LOG("commitIndex <= lastIndex (§5.3)"),
  /// Prevents losing an acknowledged write. Checked in [CoreState].
  COMMITTED_STAYS("a committed entry is never truncated (§5.4)"),
  /// Prevents overwriting a committed entry (Figure 8). Checked in [CoreState].
  COMMIT_OF_OWN_TERM("a leader counts replicas only for entries of its own term (§5.4.2)"),
  /// Prevents counting acknowledgements of replaced entries. Checked in [CoreState].
  LEADER_APPENDS_ONLY("a leader never overwrites its own log (§5.3)"),
  /// Prevents violating Log Matching. Checked in [LogMetadata].
  LOG_WITHOUT_GAP("log indexes are consecutive (§5.3)"),
  /// Prevents electing an outdated log. Checked in [LogMetadata] and [CoreState].
  TERMS_ALONG_LOG("entry terms never decrease and never exceed the current term (§5.3)"),
  /// Prevents acknowledging an unwritten entry. Checked in [LocalWriteState].
  WRITES_IN_ORDER("only a write that was issued becomes durable (durability O1)"),
  /// Prevents counting an overwritten entry. Checked in [CoreState].
  DURABLE_WITHIN_LOG("the durable index <= lastIndex (durability O3)"),
  /// Prevents acknowledging a failed write. Checked in [LocalWriteState].
  POISONED_IS_SILENT("a node neither sends nor writes after a failed write (durability D-e)"),
  /// Prevents replicating entries that the leader lacks. Checked in [Replicator].
  SENT_WITHIN_LOG("every entry sent to a peer is in the leader's log (§5.3)"),
  /// Prevents endless retransmission. Checked in [FollowerProgress].
  NEXT_ABOVE_MATCH("nextIndex > matchIndex for each peer (§5.3)"),
  /// Prevents stale reads. Checked in [CoreState].
  READS_AFTER_OWN_COMMIT("a leader serves reads only after committing in its term (thesis §6.4)"),
  /// Prevents confirming a read with an old reply. Checked in [ReadQueue].
  ROUNDS_GROW("a leader never reuses a heartbeat round number (thesis §6.4)"),
  /// Prevents duplicate or reordered sends. Checked in [FollowerProgress].
  ONE_RANGE_ASKED("at most one request to send entries is outstanding per peer"),
  /// Prevents ineffective flow control. Checked in [UnackedBatches].
  IN_FLIGHT_NOT_NEGATIVE("the count of unacknowledged bytes is never negative"),
  /// Prevents counting a stale reply. Checked in [FollowerProgress].
  REPLICATION_NUMBERS_GROW("the replication stream IDs for a peer strictly increase"),
  /// Prevents mistaking a new write for a durable one. Checked in [DurableIndexTracker].
  WRITE_NUMBERS_GROW("log write numbers strictly increase (durability O1)"),
  /// Prevents reviving an expired session. Checked in [LogMetadata].
  TIME_ALONG_LOG("replicated time never decreases along the log (protocol 13)"),
  /// Prevents disruption by a learner or removed node. Checked in [Candidate].
  CANDIDATE_IS_A_VOTER("only a voter or a departing voter campaigns (thesis §4.2.2)"),
  /// Prevents attributing a vote to the wrong member. Checked in [Quorum].
  VOTES_OF_MEMBERS("the vote tally has exactly one slot per member (§5.2)"),
  /// Prevents disjoint quorums. Checked in [MembershipLog].
  COMMITTED_MEMBERSHIP_STAYS("a committed membership is never truncated (§6)"),
  /// Prevents counting unknown members. Checked in [CoreState].
  MEMBERSHIP_WITHIN_LOG("the index of the effective membership <= lastIndex (§6)");

  private final String meaning;

  Invariant(String meaning) {
    this.meaning = meaning;
  }

  String meaning() {
    return meaning;
  }

  /// Throws [InvariantViolation] unless the condition holds. The message reports both values.
  void require(boolean holds, long actual, long bound) {
    if (!holds) {
      throw new InvariantViolation(this, actual, bound);
    }
  }
}
