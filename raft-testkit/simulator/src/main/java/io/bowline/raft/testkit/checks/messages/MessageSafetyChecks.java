package io.bowline.raft.testkit.checks.messages;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.TreeMap;

/// Checks safety properties from network messages alone, across restarts. Each term has at most one
/// leader (Raft paper, section 5.2), each node votes at most once per term, a node's term never
/// decreases, and an index and term identify one entry (section 5.3).
public final class MessageSafetyChecks implements SimulatedNetwork.Observer {
  private static final int NOBODY = 0;

  private final Simulation simulation;
  private final TreeMap<Long, Integer> leaders = new TreeMap<>();
  private final TreeMap<Long, int[]> votes = new TreeMap<>();
  private final LogMatchingChecks entries;
  private final long[] terms;
  private final int nodes;

  public MessageSafetyChecks(Simulation simulation, int nodes) {
    this.entries = new LogMatchingChecks(simulation);
    this.simulation = simulation;
    this.nodes = nodes;
    this.terms = new long[nodes];
  }

  /// Returns the number of terms with a known leader.
  public int termsWithLeader() {
    return leaders.size();
  }

  /// Returns the slot of the term's leader, or -1 if none is known.
  public int leaderOf(long term) {
    return leaders.getOrDefault(term, -1);
  }

  /// Returns the slot of the most recent leader, or -1 if there has been none.
  public int newestLeader() {
    return leaders.isEmpty() ? -1 : leaders.lastEntry().getValue();
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (message instanceof Message.PreVote || message instanceof Message.PreVoteReply) {
      return; // Skip pre-votes, because they carry a term that the sender has not entered.
    }
    if (message.term() < terms[from]) {
      throw simulation.failure(
          "MONOTONIC_TERM",
          "n"
              + (from + 1)
              + " sent a message of term "
              + message.term()
              + " after one of term "
              + terms[from]);
    }
    terms[from] = message.term();
    if (message instanceof Message.AppendEntries append) {
      recordLeader(from, message.term());
      sentEntries(append);
    } else if (message instanceof Message.Heartbeat) {
      recordLeader(from, message.term());
    } else if (message instanceof Message.VoteReply reply && reply.granted()) {
      recordVote(from, to, message.term());
    } else if (message instanceof Message.RequestVote) {
      recordVote(from, from, message.term());
    }
  }

  /// Records the node as the term's leader. Fails if the term has a different leader.
  public void recordLeader(int slot, long term) {
    Integer other = leaders.putIfAbsent(term, slot);
    if (other != null && other != slot) {
      throw simulation.failure(
          "ELECTION_SAFETY",
          "term " + term + " has leaders n" + (other + 1) + " and n" + (slot + 1));
    }
  }

  private void recordVote(int voter, int candidate, long term) {
    int[] ofTerm = votes.computeIfAbsent(term, _ -> new int[nodes]);
    if (ofTerm[voter] == NOBODY) {
      ofTerm[voter] = candidate + 1;
    } else if (ofTerm[voter] != candidate + 1) {
      throw simulation.failure(
          "ONE_VOTE_PER_TERM",
          "n"
              + (voter + 1)
              + " votes for n"
              + ofTerm[voter]
              + " and n"
              + (candidate + 1)
              + " in term "
              + term);
    }
  }

  private void sentEntries(Message.AppendEntries append) {
    long prevTerm = append.prev().term();
    EntryBatch.Cursor cursor = append.entries().cursor();
    while (cursor.next()) {
      entries.checkEntry(cursor, prevTerm);
      prevTerm = cursor.term();
    }
  }

  /// Returns the Log Matching checker, which covers both sent and written entries.
  public LogMatchingChecks entries() {
    return entries;
  }

  /// Sums the entry sizes from the first index (exclusive) to the second (inclusive).
  public long bytesBetween(long afterIndex, long last) {
    return entries.bytesBetween(afterIndex, last);
  }

  /// Forgets the node's term and votes after its disk was replaced, because the node then counts as
  /// a different replica.
  public void forget(int slot) {
    terms[slot] = 0;
    votes.values().forEach(ofTerm -> ofTerm[slot] = NOBODY);
  }
}
