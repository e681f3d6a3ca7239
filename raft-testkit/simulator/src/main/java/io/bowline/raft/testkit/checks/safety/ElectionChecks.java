package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.coverage.ElectionCoverage;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Records the leader of each term and checks Leader Completeness: a leader's log contains every
/// entry committed in earlier terms (Raft paper, section 5.4.3). [VoteTally] checks that a quorum
/// elected it.
public final class ElectionChecks {
  /// The leader of one term, its log when it was elected, and the end of the log in its vote
  /// request.
  record ElectedLeader(int slot, LogTermModel atElection, long asked) {}

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final int nodes;
  private final Marks marks;
  private final VoteTally votes;
  private final TreeMap<Long, ElectedLeader> leaders = new TreeMap<>();
  private final Map<Integer, EntryId> asked = new TreeMap<>();

  /// The highest commit index reported by the leader of each term.
  private final TreeMap<Long, Long> commitByTerm = new TreeMap<>();

  private final long[] startedAt;
  private final int[] startCount;

  ElectionChecks(Simulation simulation, ProtocolChecks protocol, int nodes) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.nodes = nodes;
    this.marks = simulation.marks();
    this.votes = new VoteTally(simulation, protocol, nodes);
    this.startedAt = new long[nodes];
    this.startCount = new int[nodes];
  }

  public VoteTally votes() {
    return votes;
  }

  public void started(int slot) {
    startedAt[slot] = simulation.now();
    startCount[slot]++;
  }

  public long startedAt(int slot) {
    return startedAt[slot];
  }

  public int startCount(int slot) {
    return startCount[slot];
  }

  boolean hasLeader(long term) {
    return leaders.containsKey(term);
  }

  boolean isLeader(int slot, long term) {
    ElectedLeader lead = leaders.get(term);
    return lead != null && lead.slot() == slot;
  }

  /// Returns the slot of the term's leader, or -1 if none is known.
  public int leaderOf(long term) {
    ElectedLeader lead = leaders.get(term);
    return lead == null ? -1 : lead.slot();
  }

  /// Returns the known leaders of all later terms.
  SortedMap<Long, ElectedLeader> leadersAfter(long term) {
    return leaders.tailMap(term, false);
  }

  /// Records a commit index reported by the term's leader.
  void onCommitReported(long term, long index) {
    commitByTerm.put(term, index);
  }

  /// Returns the highest commit index reported in this term or an earlier one.
  long committedUpTo(long term) {
    long highest = 0;
    for (long index : commitByTerm.headMap(term, true).values()) {
      highest = Math.max(highest, index);
    }
    return highest;
  }

  void onVoteRequested(int slot, Message.RequestVote ask) {
    asked.put(slot, ask.last());
    votes.onCampaign(slot, ask.term());
  }

  /// Records a leader and checks that it has a quorum of votes and all committed entries.
  ///
  /// @return false if the term's leader was already known
  boolean elected(int slot, long term) {
    if (leaders.containsKey(term)) {
      return false;
    }
    LogTermModel log = protocol.node(slot).log().copy();
    EntryId last = asked.get(slot);
    long known = last == null ? log.last() : Math.max(log.last(), last.index());
    recordCoverage(slot, term, log, known);
    leaders.put(term, new ElectedLeader(slot, log, known));
    votes.requireQuorum(slot, term);
    LogTermModel committed = protocol.committed();
    long commit = committedUpTo(term - 1);
    boolean lacks = known < commit;
    boolean differs = log.last() >= commit && log.termAt(commit) != committed.termAt(commit);
    if (lacks || differs) {
      throw protocol.fail(
          "LEADER_COMPLETENESS",
          slot,
          "became leader of term "
              + term
              + " with log "
              + log
              + ", which lacks entries of the committed log "
              + committed);
    }
    return true;
  }

  private void recordCoverage(int slot, long term, LogTermModel log, long known) {
    marks.hit(ElectionCoverage.ELECTION_WON);
    marks.hitIf(leaders.size() == 4, ElectionCoverage.FIVE_LEADERS);
    marks.hitIf(term >= 10, ElectionCoverage.TERM_TEN);
    marks.hitIf(known > protocol.commitIndex(), ElectionCoverage.ELECTED_WITH_UNCOMMITTED_TAIL);
    marks.hitIf(startCount[slot] >= 5, ElectionCoverage.ELECTED_IN_FIFTH_LIFE);
    boolean fresh = startCount[slot] > 1 && simulation.now() - startedAt[slot] < 1_000_000_000L;
    marks.hitIf(fresh, ElectionCoverage.ELECTED_RIGHT_AFTER_START);
    for (int other = 0; other < nodes; other++) {
      LogTermModel held = protocol.node(other).durable().log();
      if (held.last() > known) {
        marks.hit(ElectionCoverage.ELECTED_WITHOUT_ALL_ENTRIES);
        marks.hitIf(
            held.lastTerm() < log.lastTerm(), ElectionCoverage.ELECTED_WITH_LOWER_LAST_INDEX);
      }
    }
    Map.Entry<Long, ElectedLeader> before = leaders.lowerEntry(term);
    if (before != null) {
      boolean same = before.getValue().slot() == slot;
      marks.hit(same ? ElectionCoverage.LEADER_REELECTED : ElectionCoverage.LEADER_CHANGED);
      boolean followed = !same && log.lastTerm() == before.getKey();
      marks.hitIf(followed, ElectionCoverage.LEADER_DEPOSED_BY_ITS_FOLLOWER);
    }
    marks.newestTerm = Math.max(marks.newestTerm, term);
  }

  /// Returns the term of the entry at `index` in the log of the leader of `term`, or 0 if unknown.
  long leadersTermAt(long term, long index) {
    ElectedLeader lead = leaders.get(term);
    if (lead == null || (index > lead.atElection().last() && index <= lead.asked())) {
      return 0;
    }
    return index <= lead.atElection().last() ? lead.atElection().termAt(index) : term;
  }

  /// Returns the latest term in which the node was leader, or 0 if it never was.
  long newestTermOf(int slot) {
    for (Map.Entry<Long, ElectedLeader> lead : leaders.descendingMap().entrySet()) {
      if (lead.getValue().slot() == slot) {
        return lead.getKey();
      }
    }
    return 0;
  }
}
