package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.coverage.ElectionCoverage;
import io.bowline.raft.testkit.checks.coverage.ReplicationCoverage;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.Arrays;
import java.util.TreeMap;
import java.util.TreeSet;

/// Watches network messages for rare events that the simulator must exercise (coverage points), and
/// counts them.
public final class MessageCoverageRecorder implements SimulatedNetwork.Observer {
  private static final int LARGE_BATCH_ENTRIES = 16;

  private final Marks marks;
  private final ProtocolChecks protocol;
  private final int nodes;
  private final int[] preVotes;
  private final TreeMap<Long, TreeSet<Integer>> candidates = new TreeMap<>();
  private final TreeMap<String, Long> matches = new TreeMap<>();
  private final long[] refusedInTerm;
  private final LinkState[][] paths;
  private final long[] heardLeaderAt;
  private long position;

  /// Remembers earlier messages from one node to another, so that rare message sequences can be
  /// recognized.
  private static final class LinkState {
    private long term;
    private int replication;
    private long askedTerm;
    private long askedAt;
    private int snapshotStream;

    /// Whether this chunk continues, on a new connection, a snapshot transfer that had already
    /// begun.
    boolean isResumedTransfer(Message.SnapshotChunk chunk) {
      boolean isFirst = chunk.replication() != snapshotStream;
      snapshotStream = chunk.replication();
      return isFirst && chunk.offset() > 0;
    }

    /// Records the number that identifies a leader's attempt to replicate to this follower. Returns
    /// whether the leader has already started a newer attempt in the same term.
    boolean isSuperseded(long ofTerm, int number) {
      if (ofTerm > term) {
        term = ofTerm;
        replication = number;
      }
      replication = ofTerm == term ? Math.max(replication, number) : replication;
      return ofTerm == term && number < replication;
    }
  }

  public MessageCoverageRecorder(Marks marks, ProtocolChecks protocol, int nodes) {
    this.marks = marks;
    this.protocol = protocol;
    this.nodes = nodes;
    this.preVotes = new int[nodes];
    this.refusedInTerm = new long[nodes];
    this.heardLeaderAt = new long[nodes];
    this.paths = new LinkState[nodes][nodes];
    for (LinkState[] ofOne : paths) {
      Arrays.setAll(ofOne, _ -> new LinkState());
    }
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (message instanceof Message.SnapshotChunk chunk) {
      marks.hit(SnapshotCoverage.SNAPSHOT_PART_SENT);
      marks.hitIf(paths[from][to].isResumedTransfer(chunk), SnapshotCoverage.TRANSFER_RESUMED);
    }
    marks.hitIf(message instanceof Message.StateLostReply, SnapshotCoverage.STATE_LOST);
    if (message instanceof Message.AppendEntries append) {
      marks.hit(ReplicationCoverage.APPEND_SENT);
      marks.hitIf(
          append.entries().count() >= LARGE_BATCH_ENTRIES, ReplicationCoverage.APPEND_OF_MANY);
      boolean over = paths[from][to].isSuperseded(append.term(), append.replication());
      marks.hitIf(
          over && !append.entries().isEmpty(), ReplicationCoverage.READ_BACK_OF_OLD_REPLICATION);
      onLeaderMessage(from, append.term());
    } else if (message instanceof Message.Heartbeat beat) {
      onLeaderMessage(from, beat.term());
      paths[from][to].isSuperseded(beat.term(), beat.replication());
    } else if (message instanceof Message.AppendReply reply && !reply.matched()) {
      marks.hit(ReplicationCoverage.APPEND_REFUSED);
      marks.hitIf(refusedInTerm[from] == reply.term(), ReplicationCoverage.APPEND_REFUSED_TWICE);
      marks.hitIf(!reply.runs().isEmpty(), ReplicationCoverage.APPEND_REFUSED_WITH_RUNS);
      refusedInTerm[from] = reply.term();
    } else if (message instanceof Message.VoteReply reply) {
      marks.hit(reply.granted() ? ElectionCoverage.VOTE_GRANTED : ElectionCoverage.VOTE_REFUSED);
    } else if (message instanceof Message.PreVoteReply reply) {
      marks.hit(
          reply.granted() ? ElectionCoverage.PREVOTE_GRANTED : ElectionCoverage.PREVOTE_REFUSED);
    } else if (message instanceof Message.PreVote) {
      marks.hitIf(++preVotes[from] > 2 * nodes, ElectionCoverage.PREVOTE_AGAIN);
    } else if (message instanceof Message.RequestVote ask) {
      onVoteRequest(from, ask);
      paths[from][to].askedTerm = ask.term();
      paths[from][to].askedAt = ++position;
    }
  }

  /// Whether the node is a candidate in the latest election, and that election has no winner yet.
  public boolean isCandidate(int slot) {
    return !candidates.isEmpty()
        && candidates.lastEntry().getValue().contains(slot)
        && !protocol.hasLeader(candidates.lastKey());
  }

  private void onLeaderMessage(int from, long term) {
    preVotes[from] = 0;
    marks.hitIf(term < marks.newestTerm, ElectionCoverage.LEADERS_OVERLAP);
  }

  private void onVoteRequest(int from, Message.RequestVote ask) {
    preVotes[from] = 0;
    if (!candidates.isEmpty() && ask.term() > candidates.lastKey()) {
      long before = candidates.lastKey();
      marks.hitIf(!protocol.hasLeader(before), ElectionCoverage.TERM_WITHOUT_LEADER);
    }
    TreeSet<Integer> rivals = candidates.computeIfAbsent(ask.term(), _ -> new TreeSet<>());
    rivals.add(from);
    marks.hitIf(rivals.size() > 1, ElectionCoverage.ELECTION_RIVALS);
    marks.hitIf(ask.last().index() < protocol.commitIndex(), ElectionCoverage.CANDIDATE_BEHIND);
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    marks.hitIf(fromTheDead, ReplicationCoverage.MESSAGE_OF_EARLIER_LIFE);
    marks.hitIf(protocol.isCorrupted(from), ReplicationCoverage.MESSAGE_OF_SPOILT_NODE);
    long own = protocol.node(to).durable().ballot().term();
    boolean late = message.term() < own;
    if (message instanceof Message.AppendEntries append) {
      marks.hitIf(late, ReplicationCoverage.APPEND_OF_OLD_TERM);
      heardLeaderAt[to] = late ? heardLeaderAt[to] : ++position;
      receivedEntries(to, append);
    } else if (message instanceof Message.AppendReply reply && reply.matched()) {
      marks.hitIf(late, ReplicationCoverage.MATCH_LATE);
      Long before = matches.put(from + " " + to + " " + reply.term(), reply.matchIndex());
      marks.hitIf(
          before != null && before > reply.matchIndex(), ReplicationCoverage.MATCH_OUT_OF_ORDER);
    } else if (message instanceof Message.Heartbeat) {
      marks.hitIf(late, ReplicationCoverage.BEAT_OF_OLD_TERM);
      heardLeaderAt[to] = late ? heardLeaderAt[to] : ++position;
    } else if (message instanceof Message.HeartbeatReply) {
      marks.hitIf(late, ReplicationCoverage.BEAT_REPLY_LATE);
    } else if (message instanceof Message.VoteReply reply && reply.granted()) {
      marks.hitIf(late, ElectionCoverage.VOTE_GRANTED_LATE);
    } else if (message instanceof Message.RequestVote ask && ask.term() > own) {
      LinkState path = paths[from][to];
      boolean heard = path.askedTerm == ask.term() && heardLeaderAt[to] > path.askedAt;
      marks.hitIf(heard, ElectionCoverage.VOTE_ASKED_LATE);
    }
  }

  private void receivedEntries(int to, Message.AppendEntries append) {
    if (append.entries().isEmpty()) {
      return;
    }
    LogTermModel held = protocol.node(to).durable().log();
    long first = append.entries().firstIndex();
    boolean hasFirst = held.contains(first, append.entries().termAt(first));
    long last = append.entries().lastIndex();
    boolean hasLast = held.contains(last, append.entries().termAt(last));
    marks.hitIf(hasLast, ReplicationCoverage.APPEND_AGAIN);
    marks.hitIf(hasFirst && !hasLast, ReplicationCoverage.APPEND_OVERLAPS_TAIL);
  }
}
