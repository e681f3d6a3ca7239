package io.bowline.raft.core;

/**
 * The properties that the core checks about itself; docs/design/protocol.md uses the same names.
 */
enum Invariant {
  TERM_GROWS("a node's term never falls (§5.1)"),
  ONE_VOTE_PER_TERM("a vote, once cast, stands for its term (§5.2)"),
  ONE_LEADER_PER_TERM("a term has at most one leader (§5.2)"),
  COMMIT_GROWS("commitIndex never falls within a process's life (§5.3)"),
  COMMIT_WITHIN_LOG("commitIndex <= lastIndex (§5.3)"),
  COMMITTED_STAYS("a committed entry is never truncated (§5.4)"),
  COMMIT_OF_OWN_TERM("a leader commits by counting in its own term only (§5.4.2)"),
  LEADER_APPENDS_ONLY("a leader appends behind its last entry only (§5.3)"),
  LOG_WITHOUT_GAP("an entry is appended directly behind another one (§5.3)"),
  TERMS_ALONG_LOG("terms never fall along the log and are at most the node's (§5.3)"),
  WRITES_IN_ORDER("only a write that was issued becomes durable (durability O1)"),
  DURABLE_WITHIN_LOG("the durable index <= lastIndex (durability O3)"),
  POISONED_IS_SILENT("nothing is promised or written after a failed write (durability D-e)"),
  SENT_WITHIN_LOG("what was sent to a peer is in the leader's log (§5.3)"),
  NEXT_ABOVE_MATCH("nextIndex > matchIndex for each peer (§5.3)"),
  READS_AFTER_OWN_COMMIT("a leader reads when it has committed in its own term (thesis §6.4)"),
  ROUNDS_GROW("no two heartbeat rounds of a leader have one number (thesis §6.4)"),
  ONE_RANGE_ASKED("the next range for a peer is asked for when the last one was answered"),
  IN_FLIGHT_NOT_NEGATIVE("what waits for an answer has no fewer than 0 bytes"),
  REPLICATION_NUMBERS_GROW("a replication to a peer has a higher number than those before it"),
  WRITE_NUMBERS_GROW(
      "each write of the log has a higher number than those before it (durability O1)"),
  TIME_ALONG_LOG("replicated time never falls along the log (protocol 13)"),
  CANDIDATE_IS_A_VOTER("only a voter campaigns, or who may still be one (thesis §4.2.2)"),
  VOTES_OF_MEMBERS("as many votes are counted as there are members (§5.2)"),
  COMMITTED_MEMBERSHIP_STAYS("a committed membership is never taken back (§6)"),
  MEMBERSHIP_WITHIN_LOG("the membership in force stands in the log (§6)");

  private final String meaning;

  Invariant(String meaning) {
    this.meaning = meaning;
  }

  String meaning() {
    return meaning;
  }

  /** Throws if it does not hold; {@code actual} is what was found, {@code bound} what it breaks. */
  void require(boolean holds, long actual, long bound) {
    if (!holds) {
      throw new InvariantViolation(this, actual, bound);
    }
  }
}
