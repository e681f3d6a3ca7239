package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Storage and recovery events that simulations must produce. The simulator counts each one to show
/// that it was tested.
public enum LogCoverage implements Mark {
  /// A new term was saved without a vote.
  BALLOT_WITHOUT_VOTE(FaultArea.NETWORK, FaultArea.NODE),
  /// A vote was written for a term already on disk.
  VOTE_IN_TERM_ENTERED_BEFORE(FaultArea.NETWORK, FaultArea.NODE),
  /// A node overwrote entries at the end of its log.
  TRUNCATED(FaultArea.NETWORK, FaultArea.NODE),
  /// A suffix of ten entries or more was overwritten.
  TRUNCATED_MANY(FaultArea.NETWORK, FaultArea.NODE),
  /// Durable entries were overwritten.
  TRUNCATED_DURABLE(FaultArea.NETWORK, FaultArea.NODE),
  /// An overwrite left a shorter log.
  TRUNCATED_BY_SHORTER(FaultArea.NETWORK, FaultArea.NODE),
  /// An index was overwritten for a second time.
  TRUNCATED_TWICE_AT_ONE_INDEX(FaultArea.NETWORK, FaultArea.NODE),
  /// One truncation removed entries of several terms.
  TRUNCATED_OLDER_LEADERS_ENTRIES(FaultArea.NETWORK, FaultArea.NODE),
  /// A log was overwritten from its first entry on.
  TRUNCATED_FROM_THE_FIRST(FaultArea.NODE),
  /// A membership entry was overwritten.
  TRUNCATED_MEMBERSHIP(FaultArea.OPERATOR),
  /// A replica completed bootstrap.
  FOUNDING_COMPLETE(),
  /// Before completing bootstrap, a node replaced its stored list of initial replicas with a
  /// different one.
  FOUNDING_RECORD_REPLACED(FaultArea.DISK),
  /// A replica was recognized as an outdated disk copy and durably barred from the group (fenced).
  COPY_FENCED(FaultArea.DISK),
  /// A node was started for the tenth time.
  TENTH_LIFE(FaultArea.NODE),
  /// A node restarted after the group had moved to a later term.
  STARTED_IN_OTHER_TERM(FaultArea.NODE),
  /// Recovery found data that had not been fsynced.
  RECOVERED_UNFORCED(FaultArea.NODE),
  /// A power cut lost all data that had not been fsynced.
  RECOVERED_ALL_UNFORCED_LOST(FaultArea.NODE),
  /// An unfinished term-and-vote write survived a crash.
  RECOVERED_UNFORCED_BALLOT(FaultArea.NODE),
  /// An unfinished term-and-vote write was lost in a crash.
  RECOVERED_LOST_BALLOT(FaultArea.NODE),
  /// An overwrite was under way when the process died.
  RECOVERED_UNFORCED_OVERWRITE(FaultArea.NODE, FaultArea.NETWORK),
  /// A restart recovered an empty log.
  RECOVERED_EMPTY(FaultArea.NODE),
  /// A write or fsync failed on the leader.
  FORCE_FAILED_ON_LEADER(FaultArea.DISK),
  /// A write or fsync failed on a follower.
  FORCE_FAILED_ON_FOLLOWER(FaultArea.DISK),
  /// Writing or fsyncing the term and vote failed.
  BALLOT_WRITE_FAILED(FaultArea.DISK),
  /// Writing or fsyncing entries failed.
  LOG_WRITE_FAILED(FaultArea.DISK),
  /// An idle log failed to write the sync block that marks its entries as fsynced.
  SYNC_FAILED(FaultArea.DISK),
  /// A write waited for disk space and then succeeded without a restart.
  WRITE_HELD_FOR_ROOM(FaultArea.NODE),
  /// The client session tables of two nodes were compared at the same applied index.
  SESSIONS_COMPARED();

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<FaultArea> needs;

  LogCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
