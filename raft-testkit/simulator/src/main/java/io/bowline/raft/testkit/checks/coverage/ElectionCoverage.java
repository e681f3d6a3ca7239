package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Election events that simulations must produce. The simulator counts each one to show that it was
/// tested.
public enum ElectionCoverage implements Mark {
  /// A leader was elected.
  ELECTION_WON(),
  /// Two nodes asked for votes in one term.
  ELECTION_RIVALS(FaultArea.NETWORK, FaultArea.NODE),
  /// An election ended without a winner.
  TERM_WITHOUT_LEADER(FaultArea.NETWORK, FaultArea.NODE),
  /// The previous leader was re-elected.
  LEADER_REELECTED(FaultArea.NETWORK, FaultArea.NODE),
  /// Leadership moved to a different node.
  LEADER_CHANGED(FaultArea.NETWORK, FaultArea.NODE),
  /// An old leader sent a message after a later term had a leader.
  LEADERS_OVERLAP(FaultArea.NETWORK),
  /// A different node became leader with a log that ends in the previous leader's term.
  LEADER_DEPOSED_BY_ITS_FOLLOWER(FaultArea.NETWORK, FaultArea.NODE),
  /// A leader was elected within a second of its start.
  ELECTED_RIGHT_AFTER_START(FaultArea.NODE),
  /// A node was elected after starting at least five times.
  ELECTED_IN_FIFTH_LIFE(FaultArea.NODE),
  /// A new leader had uncommitted entries.
  ELECTED_WITH_UNCOMMITTED_TAIL(FaultArea.NETWORK, FaultArea.NODE),
  /// Another disk held more entries than the new leader's log.
  ELECTED_WITHOUT_ALL_ENTRIES(FaultArea.NETWORK, FaultArea.NODE),
  /// A candidate with a higher last term won although another node had a longer log.
  ELECTED_WITH_LOWER_LAST_INDEX(FaultArea.NETWORK, FaultArea.NODE),
  /// A term of ten or more had a leader.
  TERM_TEN(FaultArea.NETWORK, FaultArea.NODE),
  /// Five terms of one run had a leader.
  FIVE_LEADERS(FaultArea.NETWORK, FaultArea.NODE),
  /// A vote was granted.
  VOTE_GRANTED(),
  /// A vote was refused.
  VOTE_REFUSED(FaultArea.NETWORK, FaultArea.NODE),
  /// A granted vote arrived after the candidate had moved to a later term.
  VOTE_GRANTED_LATE(FaultArea.NETWORK),
  /// A voter received a leader's message while a vote request was in transit to it.
  VOTE_ASKED_LATE(FaultArea.NODE),
  /// A pre-vote was granted.
  PREVOTE_GRANTED(),
  /// A pre-vote was refused.
  PREVOTE_REFUSED(FaultArea.NETWORK, FaultArea.NODE),
  /// A node asked for pre-votes a third time without an election.
  PREVOTE_AGAIN(FaultArea.NETWORK, FaultArea.NODE),
  /// A candidate's log ended before the commit index.
  CANDIDATE_BEHIND(FaultArea.NETWORK, FaultArea.NODE);

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<FaultArea> needs;

  ElectionCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
