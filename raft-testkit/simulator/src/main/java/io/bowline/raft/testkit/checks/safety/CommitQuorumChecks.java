package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.testkit.checks.coverage.ReplicationCoverage;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Names;
import java.util.List;
import java.util.stream.IntStream;

/// Checks that an entry is durable on a quorum of voters when it is first reported as committed
/// (Raft paper, sections 5.4.2 and 6).
final class CommitQuorumChecks {
  private final ProtocolChecks protocol;
  private final int nodes;

  CommitQuorumChecks(ProtocolChecks protocol, int nodes) {
    this.protocol = protocol;
    this.nodes = nodes;
  }

  private LogTermModel log(int slot) {
    return protocol.node(slot).durable().log();
  }

  /// Fails the run unless the newly committed entry is durable on a majority of the voters in
  /// effect at its index (the new voters, if that configuration is joint). If the same advance of
  /// the commit index also commits a joint configuration, that configuration needs a majority of
  /// both its old and its new voters.
  ///
  /// Memberships later in the log are ignored, because the leader may have appended them after it
  /// counted the replicas and before it reported the commit.
  ///
  /// @return a durable log that contains the entry
  LogTermModel requireQuorum(int slot, long term, long index) {
    for (int other = 0; other < nodes; other++) {
      LogTermModel sample = log(other);
      if (sample.contains(index, term)
          && !protocol.isCorrupted(other)
          && isOnQuorum(sample, index)) {
        return sample;
      }
    }
    List<LogTermModel> all = IntStream.range(0, nodes).mapToObj(this::log).toList();
    throw protocol.fail(
        "COMMITTED_ON_QUORUM",
        slot,
        "committed index "
            + index
            + " in term "
            + term
            + " without a quorum: the durable logs are "
            + all
            + ", the membership is "
            + protocol.node(slot).effectiveMembership());
  }

  private boolean isOnQuorum(LogTermModel sample, long index) {
    DiskCorruptionBudget budget = protocol.corruptionBudget();
    for (MembershipAt at : protocol.members().inLog(sample, protocol.commitIndex(), index)) {
      for (List<Member> voters : ReferenceQuorum.voterSets(at.membership())) {
        if (!budget.isOnQuorum(voters, sample, at.id().index())) {
          return false;
        }
      }
    }
    Membership inForce = protocol.members().effectiveAt(sample, index);
    return inForce != null && budget.isOnQuorum(ReferenceQuorum.incoming(inForce), sample, index);
  }

  /// Records, for the simulator's coverage report, the circumstances in which the node advanced the
  /// commit index from `before`.
  void recordCoverage(int slot, long term, long before) {
    Marks marks = protocol.marks();
    LogTermModel committed = protocol.committed();
    Membership now = protocol.members().committed();
    List<Member> voters = now == null ? List.of() : ReferenceQuorum.incoming(now);
    int holders =
        ReferenceQuorum.count(
            voters, voter -> log(Names.slot(voter.id())).contains(committed.last(), term));
    marks.hit(ReplicationCoverage.COMMITTED);
    marks.hitIf(committed.last() - before >= 32, ReplicationCoverage.COMMITTED_MANY);
    marks.hitIf(committed.termAt(before + 1) < term, ReplicationCoverage.COMMITTED_OLDER_TERM);
    boolean twoTerms =
        committed.termAt(before + 1) < committed.termAt(Math.max(1, committed.last() - 1))
            && committed.termAt(committed.last() - 1) < term;
    marks.hitIf(twoTerms, ReplicationCoverage.COMMITTED_TWO_OLDER_TERMS);
    marks.hitIf(
        voters.size() > 2 && holders == voters.size() / 2 + 1,
        ReplicationCoverage.COMMITTED_BY_BARE_QUORUM);
    marks.hitIf(holders == voters.size(), ReplicationCoverage.COMMITTED_BY_ALL);
    boolean own = log(slot).contains(committed.last(), term);
    marks.hitIf(!own, ReplicationCoverage.COMMITTED_WITHOUT_LEADERS_DISK);
    marks.hitIf(marks.newestTerm > term, ReplicationCoverage.COMMITTED_BY_OLD_LEADER);
    marks.hitIf(marks.cutsOfAll > 0, ReplicationCoverage.COMMITTED_AFTER_POWER_CUT_OF_ALL);
    for (int other = 0; other < nodes; other++) {
      marks.hitIf(protocol.node(other).isDown(), ReplicationCoverage.COMMITTED_WITH_NODE_DOWN);
      marks.hitIf(
          protocol.persistence().isPaused(other), ReplicationCoverage.COMMITTED_WITH_NODE_PAUSED);
    }
  }
}
