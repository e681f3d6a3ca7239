package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Replication and commit events that simulations must produce. The simulator counts each one to
/// show that it was tested.
public enum ReplicationCoverage implements Mark {
  /// A leader got no acknowledgement for its in-flight entries, and sent an empty AppendEntries to
  /// ask whether they had arrived.
  WINDOW_DOUBTED(FaultArea.NETWORK),
  /// Entries were sent.
  APPEND_SENT(),
  /// One message held sixteen entries or more.
  APPEND_OF_MANY(FaultArea.CLIENT),
  /// A follower refused entries.
  APPEND_REFUSED(FaultArea.NETWORK, FaultArea.NODE),
  /// A follower rejected entries twice in one term.
  APPEND_REFUSED_TWICE(FaultArea.NETWORK, FaultArea.NODE),
  /// A follower's rejection listed the terms in its log.
  APPEND_REFUSED_WITH_RUNS(FaultArea.NETWORK, FaultArea.NODE),
  /// AppendEntries arrived with a stale term.
  APPEND_OF_OLD_TERM(FaultArea.NETWORK),
  /// Entries arrived that the follower's disk held already.
  APPEND_AGAIN(FaultArea.NETWORK),
  /// A follower received a batch that partly overlapped its log.
  APPEND_OVERLAPS_TAIL(FaultArea.NETWORK, FaultArea.NODE),
  /// A lower match index arrived after a higher one in the same term.
  MATCH_OUT_OF_ORDER(FaultArea.NETWORK),
  /// A successful append reply arrived with a stale term.
  MATCH_LATE(FaultArea.NETWORK),
  /// A heartbeat arrived with a stale term.
  BEAT_OF_OLD_TERM(FaultArea.NETWORK),
  /// A heartbeat reply arrived with a stale term.
  BEAT_REPLY_LATE(FaultArea.NETWORK),
  /// A leader sent entries from a disk read that it had begun before a reconnect restarted
  /// replication to that follower.
  READ_BACK_OF_OLD_REPLICATION(FaultArea.NODE),
  /// A message arrived whose sender had died.
  MESSAGE_OF_EARLIER_LIFE(FaultArea.NETWORK, FaultArea.NODE),
  /// A message arrived from a node whose disk was replaced or corrupted.
  MESSAGE_OF_SPOILT_NODE(FaultArea.NODE),
  /// A follower acknowledged an index while its next entry conflicted with the leader's log.
  MATCHED_BEFORE_OTHERS_ENTRIES(FaultArea.NODE),
  /// The commit index advanced.
  COMMITTED(),
  /// The commit index advanced by at least 32 entries at once.
  COMMITTED_MANY(),
  /// A leader's first commit committed entries of an earlier term.
  COMMITTED_OLDER_TERM(FaultArea.NETWORK, FaultArea.NODE),
  /// Entries of two earlier terms were committed at once.
  COMMITTED_TWO_OLDER_TERMS(FaultArea.NETWORK, FaultArea.NODE),
  /// An entry committed while durable on exactly a majority.
  COMMITTED_BY_BARE_QUORUM(FaultArea.NETWORK, FaultArea.NODE),
  /// An entry committed before it was durable on the leader.
  COMMITTED_WITHOUT_LEADERS_DISK(FaultArea.DISK),
  /// A leader answered a command that its own log had not stored.
  REPLIED_BEFORE_STORED(FaultArea.DISK),
  /// A leader crashed, and its recovered log lacked a command that it had answered.
  LEADER_LOST_ACKNOWLEDGED_ENTRY(FaultArea.DISK, FaultArea.NODE),
  /// An entry was durable on all voters when it committed.
  COMMITTED_BY_ALL(),
  /// An entry committed while a node was down.
  COMMITTED_WITH_NODE_DOWN(FaultArea.NODE),
  /// An entry committed while a node was paused.
  COMMITTED_WITH_NODE_PAUSED(FaultArea.NODE),
  /// An entry committed after a power cut of all machines.
  COMMITTED_AFTER_POWER_CUT_OF_ALL(FaultArea.NODE),
  /// An old leader committed an entry after a later term had a leader.
  COMMITTED_BY_OLD_LEADER(FaultArea.NETWORK),
  /// A node's commit index was beyond its durable log.
  COMMIT_AHEAD_OF_DISK(FaultArea.NETWORK, FaultArea.DISK),
  /// A node learned that an index was committed while it was still fsyncing an older, since
  /// overwritten entry at that index.
  COMMIT_OVER_ENTRY_IN_FORCE(FaultArea.NODE),
  /// The unacknowledged entries sent to a follower reached the limit on in-flight bytes.
  LIMIT_INFLIGHT_BYTES(FaultArea.NETWORK, FaultArea.NODE),
  /// The unacknowledged messages sent to a follower reached the limit on in-flight messages.
  LIMIT_INFLIGHT_MESSAGES(),
  /// The unacknowledged entries sent to a follower were larger in total than a log segment.
  SEGMENT_SMALLER_THAN_WINDOW(FaultArea.NETWORK, FaultArea.NODE),
  /// A leader appended a batch larger than its limit on unacknowledged bytes per follower.
  WINDOW_SMALLER_THAN_BATCH(FaultArea.NETWORK, FaultArea.NODE);

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<FaultArea> needs;

  ReplicationCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
