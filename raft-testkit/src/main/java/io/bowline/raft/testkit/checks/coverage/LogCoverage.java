package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;

/** The rare events of one node's writes and starts. */
public enum LogCoverage implements Mark {
  /** A term was entered on disk without a vote. */
  BALLOT_WITHOUT_VOTE(FaultArea.NETWORK, FaultArea.NODE),
  /** A vote was written for a term already on disk. */
  VOTE_IN_TERM_ENTERED_BEFORE(FaultArea.NETWORK, FaultArea.NODE),
  /** A suffix was overwritten. */
  TRUNCATED(FaultArea.NETWORK, FaultArea.NODE),
  /** A suffix of ten entries or more was overwritten. */
  TRUNCATED_MANY(FaultArea.NETWORK, FaultArea.NODE),
  /** What was overwritten stood on disk. */
  TRUNCATED_DURABLE(FaultArea.NETWORK, FaultArea.NODE),
  /** An overwrite left a shorter log. */
  TRUNCATED_BY_SHORTER(FaultArea.NETWORK, FaultArea.NODE),
  /** An index was overwritten for a second time. */
  TRUNCATED_TWICE_AT_ONE_INDEX(FaultArea.NETWORK, FaultArea.NODE),
  /** Entries of two terms or more went in one overwrite. */
  TRUNCATED_OLDER_LEADERS_ENTRIES(FaultArea.NETWORK, FaultArea.NODE),
  /** A log was overwritten from its first entry on. */
  TRUNCATED_FROM_THE_FIRST(FaultArea.NODE),
  /** A membership entry was overwritten. */
  TRUNCATED_MEMBERSHIP(FaultArea.OPERATOR),
  /** A directory is complete: the group is founded. */
  FOUNDING_COMPLETE(),
  /** A record of the founding gave way to another one. */
  FOUNDING_RECORD_REPLACED(FaultArea.DISK),
  /** A directory was told that it is a restored copy, and wrote that down. */
  COPY_FENCED(FaultArea.DISK),
  /** A node was started for the tenth time. */
  TENTH_LIFE(FaultArea.NODE),
  /** A node came back ten terms later, or one. */
  STARTED_IN_OTHER_TERM(FaultArea.NODE),
  /** A start read what no force had covered. */
  RECOVERED_UNFORCED(FaultArea.NODE),
  /** A power cut took all that was not forced. */
  RECOVERED_ALL_UNFORCED_LOST(FaultArea.NODE),
  /** A ballot survived that nobody had acted on. */
  RECOVERED_UNFORCED_BALLOT(FaultArea.NODE),
  /** A ballot that nobody had acted on was lost. */
  RECOVERED_LOST_BALLOT(FaultArea.NODE),
  /** An overwrite was under way when the process died. */
  RECOVERED_UNFORCED_OVERWRITE(FaultArea.NODE, FaultArea.NETWORK),
  /** A start found no entry. */
  RECOVERED_EMPTY(FaultArea.NODE),
  /** The leader's force failed. */
  FORCE_FAILED_ON_LEADER(FaultArea.DISK),
  /** A follower's force failed. */
  FORCE_FAILED_ON_FOLLOWER(FaultArea.DISK),
  /** A ballot could not be written or forced. */
  BALLOT_WRITE_FAILED(FaultArea.DISK),
  /** Entries could not be written or forced. */
  LOG_WRITE_FAILED(FaultArea.DISK),
  /** The idle group's sync block failed. */
  SYNC_FAILED(FaultArea.DISK),
  /** A write waited for room on the disk, and was done in the same life. */
  WRITE_HELD_FOR_ROOM(FaultArea.NODE),
  /** Two nodes' sessions were compared at one index. */
  SESSIONS_COMPARED();

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<FaultArea> needs;

  LogCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
