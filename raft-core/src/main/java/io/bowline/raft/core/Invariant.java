package io.bowline.raft.core;

/**
 * Properties of its own state that the core always checks. They are listed in
 * docs/design/protocol.md.
 */
enum Invariant {
  TERM_GROWS("a node's term never decreases (§5.1)"),
  ONE_VOTE_PER_TERM("a node votes for at most one candidate per term (§5.2)"),
  ONE_LEADER_PER_TERM("a term has at most one leader (§5.2)"),
  COMMIT_GROWS("commitIndex never decreases while the process runs (§5.3)"),
  COMMIT_WITHIN_LOG("commitIndex <= lastIndex (§5.3)"),
  COMMITTED_STAYS("a committed entry is never truncated (§5.4)"),
  COMMIT_OF_OWN_TERM("a leader counts replicas only for entries of its own term (§5.4.2)"),
  LEADER_APPENDS_ONLY("a leader never overwrites its own log (§5.3)"),
  LOG_WITHOUT_GAP("log indexes are consecutive (§5.3)"),
  TERMS_ALONG_LOG("entry terms never decrease and never exceed the current term (§5.3)"),
  WRITES_IN_ORDER("only a write that was issued becomes durable (durability O1)"),
  DURABLE_WITHIN_LOG("the durable index <= lastIndex (durability O3)"),
  POISONED_IS_SILENT("a node neither sends nor writes after a failed write (durability D-e)"),
  SENT_WITHIN_LOG("every entry sent to a peer is in the leader's log (§5.3)"),
  NEXT_ABOVE_MATCH("nextIndex > matchIndex for each peer (§5.3)"),
  READS_AFTER_OWN_COMMIT("a leader serves reads only after committing in its term (thesis §6.4)"),
  ROUNDS_GROW("a leader never reuses a heartbeat round number (thesis §6.4)"),
  ONE_RANGE_ASKED("at most one request to send entries is outstanding per peer"),
  IN_FLIGHT_NOT_NEGATIVE("the count of unacknowledged bytes is never negative"),
  REPLICATION_NUMBERS_GROW("the replication stream IDs for a peer strictly increase"),
  WRITE_NUMBERS_GROW("log write numbers strictly increase (durability O1)"),
  TIME_ALONG_LOG("replicated time never decreases along the log (protocol 13)"),
  CANDIDATE_IS_A_VOTER("only a voter or a departing voter campaigns (thesis §4.2.2)"),
  VOTES_OF_MEMBERS("the vote tally has exactly one slot per member (§5.2)"),
  COMMITTED_MEMBERSHIP_STAYS("a committed membership is never truncated (§6)"),
  MEMBERSHIP_WITHIN_LOG("the index of the effective membership <= lastIndex (§6)");

  private final String meaning;

  Invariant(String meaning) {
    this.meaning = meaning;
  }

  String meaning() {
    return meaning;
  }

  /**
   * Throws {@link InvariantViolation} unless the condition holds. The message reports both values.
   */
  void require(boolean holds, long actual, long bound) {
    if (!holds) {
      throw new InvariantViolation(this, actual, bound);
    }
  }
}
