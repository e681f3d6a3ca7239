package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;

/** The rare events of elections. */
public enum ElectionCoverage implements Mark {
  /** Somebody was elected. */
  ELECTION_WON(),
  /** Two nodes asked for votes in one term. */
  ELECTION_RIVALS(FaultArea.NETWORK, FaultArea.NODE),
  /** Votes were asked for in a term that nobody won. */
  TERM_WITHOUT_LEADER(FaultArea.NETWORK, FaultArea.NODE),
  /** A leader was followed by itself. */
  LEADER_REELECTED(FaultArea.NETWORK, FaultArea.NODE),
  /** A leader was followed by another node. */
  LEADER_CHANGED(FaultArea.NETWORK, FaultArea.NODE),
  /** A leader spoke while one of a later term did already. */
  LEADERS_OVERLAP(FaultArea.NETWORK),
  /** The new leader had voted for the old one's entries. */
  LEADER_DEPOSED_BY_ITS_FOLLOWER(FaultArea.NETWORK, FaultArea.NODE),
  /** A leader was elected within a second of its start. */
  ELECTED_RIGHT_AFTER_START(FaultArea.NODE),
  /** A leader was elected in its fifth life or later. */
  ELECTED_IN_FIFTH_LIFE(FaultArea.NODE),
  /** A new leader held entries that nobody had committed. */
  ELECTED_WITH_UNCOMMITTED_TAIL(FaultArea.NETWORK, FaultArea.NODE),
  /** Another disk held more entries than the new leader's log. */
  ELECTED_WITHOUT_ALL_ENTRIES(FaultArea.NETWORK, FaultArea.NODE),
  /** A later last term won over a longer log. */
  ELECTED_WITH_LOWER_LAST_INDEX(FaultArea.NETWORK, FaultArea.NODE),
  /** A term of ten or more had a leader. */
  TERM_TEN(FaultArea.NETWORK, FaultArea.NODE),
  /** Five terms of one run had a leader. */
  FIVE_LEADERS(FaultArea.NETWORK, FaultArea.NODE),
  /** A vote was granted. */
  VOTE_GRANTED(),
  /** A vote was refused. */
  VOTE_REFUSED(FaultArea.NETWORK, FaultArea.NODE),
  /** A grant arrived in a later term than it was for. */
  VOTE_GRANTED_LATE(FaultArea.NETWORK),
  /** A question for a vote arrived, and the voter had heard its leader since it was asked. */
  VOTE_ASKED_LATE(FaultArea.NODE),
  /** A pre-vote was granted. */
  PREVOTE_GRANTED(),
  /** A pre-vote was refused. */
  PREVOTE_REFUSED(FaultArea.NETWORK, FaultArea.NODE),
  /** A node asked for pre-votes a third time without an election. */
  PREVOTE_AGAIN(FaultArea.NETWORK, FaultArea.NODE),
  /** A vote was asked for with a log behind what is committed. */
  CANDIDATE_BEHIND(FaultArea.NETWORK, FaultArea.NODE);

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<FaultArea> needs;

  ElectionCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
