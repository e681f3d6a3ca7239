package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;

/** The rare events of replication and commit. */
public enum ReplicationCoverage implements Mark {
  /** A leader asked whether a window that had stalled has arrived. */
  WINDOW_DOUBTED(FaultArea.NETWORK),
  /** Entries were sent. */
  APPEND_SENT(),
  /** One message held sixteen entries or more. */
  APPEND_OF_MANY(FaultArea.CLIENT),
  /** A follower refused entries. */
  APPEND_REFUSED(FaultArea.NETWORK, FaultArea.NODE),
  /** It refused twice in one term. */
  APPEND_REFUSED_TWICE(FaultArea.NETWORK, FaultArea.NODE),
  /** It said which terms it holds. */
  APPEND_REFUSED_WITH_RUNS(FaultArea.NETWORK, FaultArea.NODE),
  /** Entries of a term that was over arrived. */
  APPEND_OF_OLD_TERM(FaultArea.NETWORK),
  /** Entries arrived that the follower's disk held already. */
  APPEND_AGAIN(FaultArea.NETWORK),
  /** Entries arrived of which the follower held a part. */
  APPEND_OVERLAPS_TAIL(FaultArea.NETWORK, FaultArea.NODE),
  /** A lower match arrived behind a higher one of the same term. */
  MATCH_OUT_OF_ORDER(FaultArea.NETWORK),
  /** A match arrived in a later term than it was for. */
  MATCH_LATE(FaultArea.NETWORK),
  /** A heartbeat of a term that was over arrived. */
  BEAT_OF_OLD_TERM(FaultArea.NETWORK),
  /** An answer to a heartbeat arrived in a later term. */
  BEAT_REPLY_LATE(FaultArea.NETWORK),
  /** Entries that were read back left for a replication that was over: its peer had come again. */
  READ_BACK_OF_OLD_REPLICATION(FaultArea.NODE),
  /** A message arrived whose sender had died. */
  MESSAGE_OF_EARLIER_LIFE(FaultArea.NETWORK, FaultArea.NODE),
  /** A node whose disk was replaced was heard. */
  MESSAGE_OF_SPOILT_NODE(FaultArea.NODE),
  /** A follower agreed so far, and what stood behind that was not its leader's. */
  MATCHED_BEFORE_OTHERS_ENTRIES(FaultArea.NODE),
  /** Something was committed. */
  COMMITTED(),
  /** One report committed thirty-two entries or more. */
  COMMITTED_MANY(),
  /** A leader's first commit committed entries of an earlier term. */
  COMMITTED_OLDER_TERM(FaultArea.NETWORK, FaultArea.NODE),
  /** Entries of two earlier terms were committed at once. */
  COMMITTED_TWO_OLDER_TERMS(FaultArea.NETWORK, FaultArea.NODE),
  /** Just a quorum held what was committed. */
  COMMITTED_BY_BARE_QUORUM(FaultArea.NETWORK, FaultArea.NODE),
  /** The leader's own disk did not hold it yet. */
  COMMITTED_WITHOUT_LEADERS_DISK(FaultArea.DISK),
  /** All disks held it. */
  COMMITTED_BY_ALL(),
  /** While a node was down. */
  COMMITTED_WITH_NODE_DOWN(FaultArea.NODE),
  /** While a node was paused. */
  COMMITTED_WITH_NODE_PAUSED(FaultArea.NODE),
  /** After all machines had lost their power. */
  COMMITTED_AFTER_POWER_CUT_OF_ALL(FaultArea.NODE),
  /** A leader committed while one of a later term was elected. */
  COMMITTED_BY_OLD_LEADER(FaultArea.NETWORK),
  /** A follower knew of a commit above what its disk held. */
  COMMIT_AHEAD_OF_DISK(FaultArea.NETWORK, FaultArea.DISK),
  /** A node committed an index while its disk was forcing the entry that was overwritten there. */
  COMMIT_OVER_ENTRY_IN_FORCE(FaultArea.NODE),
  /** A follower's window was full, by its bytes. */
  LIMIT_INFLIGHT_BYTES(FaultArea.NETWORK, FaultArea.NODE),
  /** By its messages. */
  LIMIT_INFLIGHT_MESSAGES(),
  /** One window held more than a segment of the log. */
  SEGMENT_SMALLER_THAN_WINDOW(FaultArea.NETWORK, FaultArea.NODE),
  /** What a leader appended at once was more than a window. */
  WINDOW_SMALLER_THAN_BATCH(FaultArea.NETWORK, FaultArea.NODE);

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<FaultArea> needs;

  ReplicationCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
