package io.bowline.raft.model;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One message from a node to another. Each names its sender and the term that it speaks for (§5.1).
 */
public sealed interface Message {
  /** No term, index, round or time is larger: adding to one never overflows. */
  long MAX_NUMBER = (1L << 62) - 1;

  /** Above any replication: a leader would begin a thousand streams a second for twelve days. */
  int MAX_REPLICATION = 1 << 30;

  /** A part of a snapshot has at most so many bytes. */
  int MAX_CHUNK_BYTES = 1 << 20;

  /** A refusal tells so many term runs: that many differing terms are that many failed leaders. */
  int MAX_RUNS = 64;

  /** Why nobody can have meant this message; null if it may be heard. Decoders ask it. */
  default @Nullable String problem() {
    return MessageValidator.problem(this);
  }

  /** The sender. */
  NodeId from();

  /** The term it speaks for. */
  long term();

  /** "Would you vote for me in this term?" Nobody has entered that term yet (thesis §9.6). */
  record PreVote(NodeId from, long term, EntryId last) implements Message {}

  /** A grant speaks for the term that was asked for; a refusal for the refuser's own. */
  record PreVoteReply(NodeId from, long term, boolean granted) implements Message {}

  /** {@code transfer}: the leader itself asked for this election (thesis §3.10). */
  record RequestVote(NodeId from, long term, EntryId last, boolean transfer) implements Message {}

  /** An answer to {@link RequestVote} (§5.2). */
  record VoteReply(NodeId from, long term, boolean granted) implements Message {}

  /**
   * The only message that holds entries (§5.3). {@code replication} numbers the stream to one peer.
   */
  record AppendEntries(
      NodeId from, long term, int replication, EntryId prev, EntryBatch entries, long commit)
      implements Message {
    /**
     * Former name of {@link #replication()}.
     *
     * @deprecated use {@link #replication()}
     */
    @Deprecated
    public int session() {
      return replication;
    }
  }

  /**
   * {@code matched}: the log agrees with the leader's up to {@code matchIndex} and is durable so
   * far. Otherwise {@code matchIndex} is the index of {@code prev} that was refused, {@code
   * lastIndex} the end of the follower's log, and {@code runs} its term runs below the gap, newest
   * first, at most 64.
   */
  record AppendReply(
      NodeId from,
      long term,
      int replication,
      boolean matched,
      long matchIndex,
      long lastIndex,
      List<TermRun> runs)
      implements Message {
    /**
     * Former name of {@link #replication()}.
     *
     * @deprecated use {@link #replication()}
     */
    @Deprecated
    public int session() {
      return replication;
    }
  }

  /**
   * A part of the snapshot behind which the leader's log begins (§7). {@code size} is that of the
   * whole; {@code last} the last entry that it holds.
   */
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

  /** So much of that snapshot is here: the next part begins there. */
  record SnapshotReply(NodeId from, long term, int replication, SnapshotId id, long offset)
      implements Message {}

  /**
   * Said with each answer to a heartbeat: this node has log and ballot, and no state. It needs a
   * snapshot that holds at least that index, whatever it matches (durability P6).
   */
  record StateLostReply(NodeId from, long term, int replication, long atLeast) implements Message {}

  /** {@code commit} is min(commitIndex, this peer's match); {@code leaseNanos} 0 asks for none. */
  record Heartbeat(
      NodeId from, long term, int replication, long round, long commit, long leaseNanos)
      implements Message {
    /**
     * Former name of {@link #replication()}.
     *
     * @deprecated use {@link #replication()}
     */
    @Deprecated
    public int session() {
      return replication;
    }
  }

  /**
   * An answer to {@link Heartbeat}; waits for the ballot of its term only (durability O4).
   *
   * @param applied the last index whose effect is in its state machine
   * @param full whether its disk has no room, so that it takes no entries (durability D-e)
   * @param promisedNanos for so long it votes for nobody (protocol 31); 0 promises nothing
   */
  record HeartbeatReply(
      NodeId from,
      long term,
      int replication,
      long round,
      long applied,
      boolean full,
      long promisedNanos)
      implements Message {
    /** Of a node that has room, and has applied nothing. */
    public HeartbeatReply(NodeId from, long term, int replication, long round) {
      this(from, term, replication, round, 0, false, 0);
    }

    /**
     * Former name of {@link #replication()}.
     *
     * @deprecated use {@link #replication()}
     */
    @Deprecated
    public int session() {
      return replication;
    }
  }

  /** The leader goes, and this voter has all of its log: it campaigns at once (thesis §3.10). */
  record TimeoutNow(NodeId from, long term) implements Message {}

  /** The leader uses no lease for the rest of its term: promises bind no more (protocol 32). */
  record Release(NodeId from, long term) implements Message {}

  /** An answer to {@link Release}: it would vote. */
  record ReleaseReply(NodeId from, long term) implements Message {}

  /**
   * A member asks its leader up to where it must apply to answer the reads that wait (protocol 33).
   *
   * @param question never used again by that directory
   */
  record ReadIndex(NodeId from, long term, long question) implements Message {}

  /** All that was committed when the question left stands at or below that index. */
  record ReadIndexReply(NodeId from, long term, long question, long index) implements Message {}

  /**
   * In place of a heartbeat: no call has come for a while, and this member has all up to {@code
   * commit}, where the log ends. If it agrees, no more heartbeats come (protocol 36).
   */
  record Rest(NodeId from, long term, int replication, long round, long commit)
      implements Message {}

  /** An answer to {@link Rest}: it rests. */
  record RestReply(NodeId from, long term, long round) implements Message {}
}
