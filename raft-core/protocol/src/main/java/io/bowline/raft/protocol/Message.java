package io.bowline.raft.protocol;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A Raft message between nodes. Every message carries its sender and a term (§5.1).
public sealed interface Message {
  /// The largest valid replication stream number. A leader numbers its streams to a follower so
  /// that messages of an earlier stream can be ignored. Reaching the limit would take a thousand
  /// new streams per second for twelve days.
  int MAX_REPLICATION = 1 << 30;

  /// The maximum size of a snapshot chunk in bytes.
  int MAX_CHUNK_BYTES = 1 << 20;

  /// The maximum number of term runs (ranges of entries with one term) that a follower lists when
  /// it rejects AppendEntries. The leader uses them to find where the logs diverge, which is rarely
  /// more than a few terms back.
  int MAX_RUNS = 64;

  /// Returns why this message is malformed, or null if it is valid. Decoders must call this.
  default @Nullable String problem() {
    return MessageValidator.problem(this);
  }

  /// Returns whether this message is a reply. A request travels on a stream that its sender opened,
  /// and the reply returns on that stream.
  default boolean isReply() {
    return this instanceof AppendReply
        || this instanceof SnapshotReply
        || this instanceof StateLostReply
        || this instanceof HeartbeatReply
        || this instanceof ReadIndexReply
        || this instanceof ReleaseReply
        || this instanceof QuiesceReply
        || this instanceof VoteReply
        || this instanceof PreVoteReply;
  }

  /// Returns whether this message is an append, a snapshot chunk, or the reply to one. A transport
  /// keeps these off the stream for votes and heartbeats, which they would delay.
  default boolean isBulk() {
    return this instanceof AppendEntries
        || this instanceof AppendReply
        || this instanceof SnapshotChunk
        || this instanceof SnapshotReply;
  }

  /// The sender.
  NodeId from();

  /// Returns the sender's term, or the proposed term for a pre-vote request or grant.
  long term();

  /// Asks whether the receiver would vote for the sender in `term`, without changing either node's
  /// term (thesis §9.6).
  record PreVote(NodeId from, long term, EntryId last) implements Message {}

  /// The reply to [PreVote]. A grant carries the proposed term; a rejection carries the sender's
  /// current term.
  record PreVoteReply(NodeId from, long term, boolean granted) implements Message {}

  /// Requests a vote (§5.2). `transfer` is true if the election is part of a leadership transfer
  /// (thesis §3.10).
  record RequestVote(NodeId from, long term, EntryId last, boolean transfer) implements Message {}

  /// An answer to [RequestVote] (§5.2).
  record VoteReply(NodeId from, long term, boolean granted) implements Message {}

  /// Replicates log entries (§5.3). `replication` is a stream ID that the leader raises after each
  /// election or reconnection, so that delayed messages and replies can be ignored.
  record AppendEntries(
      NodeId from, long term, int replication, EntryId prev, EntryBatch entries, long commit)
      implements Message {}

  /// The reply to [AppendEntries]. If `matched`, the follower's log matches the leader's and is
  /// durable up to `matchIndex`. Otherwise `matchIndex` is the rejected `prev` index, `lastIndex`
  /// is the follower's last index, and `runs` holds up to 64 of its term runs before the mismatch,
  /// newest first.
  record AppendReply(
      NodeId from,
      long term,
      int replication,
      boolean matched,
      long matchIndex,
      long lastIndex,
      List<TermRun> runs)
      implements Message {}

  /// A chunk of the leader's snapshot (§7). `size` is the total snapshot size in bytes, and `last`
  /// is the last entry that the snapshot includes.
  record SnapshotChunk(
      NodeId from,
      long term,
      int replication,
      SnapshotId id,
      EntryId last,
      long size,
      long offset,
      Payload bytes)
      implements Message {}

  /// Acknowledges snapshot bytes up to `offset`, where the next chunk must start.
  ///
  /// @param window how many unacknowledged bytes the leader may send; 0 allows one chunk at a time.
  ///   A transport may omit this field and deliver 0, which only makes transfers slower
  record SnapshotReply(
      NodeId from, long term, int replication, SnapshotId id, long offset, long window)
      implements Message {}

  /// Asks the leader for a snapshot that covers index `atLeast`, even if the sender's log is up to
  /// date. A node sends this with each heartbeat reply if it still has its log, term and vote but
  /// cannot rebuild its state machine (durability.md rule P6).
  record StateLostReply(NodeId from, long term, int replication, long atLeast) implements Message {}

  /// A leader heartbeat. `commit` is the smaller of the commit index and the peer's match index.
  /// `leaseNanos` is the requested lease, or 0 for none.
  record Heartbeat(
      NodeId from, long term, int replication, long round, long commit, long leaseNanos)
      implements Message {}

  /// The reply to [Heartbeat]. It waits only for the term and vote to be durable, not for log
  /// writes (durability.md rule O4).
  ///
  /// @param applied the sender's last applied index
  /// @param full whether the sender's disk is full, so that it accepts no entries (durability.md
  ///   rule D-e)
  /// @param promisedNanos the lease grant, during which the sender will not vote (protocol.md rule
  ///   31); 0 for none
  /// @param declinesLeadership whether the sender asks not to be made leader (protocol.md rule 18).
  ///   A transport may omit this field and deliver false. That is safe, but the leader may then
  ///   choose this member as its successor
  record HeartbeatReply(
      NodeId from,
      long term,
      int replication,
      long round,
      long applied,
      boolean full,
      long promisedNanos,
      boolean declinesLeadership)
      implements Message {}

  /// Tells an up-to-date voter to start an election immediately, to transfer leadership (thesis
  /// §3.10).
  record TimeoutNow(NodeId from, long term) implements Message {}

  /// Releases a voter from its lease grant, the promise not to vote during the leader's lease. The
  /// leader uses no lease for the rest of its term (protocol.md rule 32).
  record Release(NodeId from, long term) implements Message {}

  /// Acknowledges [Release]: the sender is free to vote again.
  record ReleaseReply(NodeId from, long term) implements Message {}

  /// Asks the leader for the index that a member must apply before serving its pending reads
  /// (protocol.md rule 33).
  ///
  /// @param question the request ID, which this replica never reuses
  record ReadIndex(NodeId from, long term, long question) implements Message {}

  /// The reply to [ReadIndex]. `index` covers every entry committed before the request was sent.
  record ReadIndexReply(NodeId from, long term, long question, long index) implements Message {}

  /// A quiesce request, sent instead of a heartbeat when the group is idle and the member has the
  /// entire log, which ends at `commit`. Heartbeats stop if the member agrees (protocol.md rule
  /// 36).
  record Quiesce(NodeId from, long term, int replication, long round, long commit)
      implements Message {}

  /// Acknowledges [Quiesce]: the sender has quiesced and no longer expects heartbeats.
  record QuiesceReply(NodeId from, long term, long round) implements Message {}
}
