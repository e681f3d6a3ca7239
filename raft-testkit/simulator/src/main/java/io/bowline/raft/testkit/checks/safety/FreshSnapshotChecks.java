package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/// Checks that a leader with snapshots answers a learner's empty log with a fresh snapshot, and not
/// with the start of the log or an older snapshot (protocol.md rule 43).
///
/// A leader that drops the minimum snapshot index probes the end of its log again. Such a probe
/// ends the check for that learner and term, although it may also be a mere retransmission. So does
/// a repeated report, which such a leader takes for the answer to a probe that it has yet to send.
public final class FreshSnapshotChecks implements SimulatedNetwork.Observer {
  /// A replica's first report of an empty log in a term.
  private static final class Report {
    final long term;
    final Peer replica;

    /// The rejected index. The leader's minimum snapshot index is at least as high.
    final long index;

    final long receivedAt;
    boolean isWaived;

    Report(long term, Peer replica, long index, long receivedAt) {
      this.term = term;
      this.replica = replica;
      this.index = index;
      this.receivedAt = receivedAt;
    }
  }

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final IntPredicate isSnapshottable;

  /// The latest report, by the slots of the leader and the follower.
  private final @Nullable Report[][] reports;

  /// The latest term in which each node asked for a snapshot, which may then be an older one.
  private final long[] requestTerms;

  public FreshSnapshotChecks(
      Simulation simulation, ProtocolChecks protocol, int nodes, IntPredicate isSnapshottable) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.isSnapshottable = isSnapshottable;
    this.reports = new Report[nodes][nodes];
    this.requestTerms = new long[nodes];
  }

  @Override
  public void received(int from, int to, boolean senderDead, Message message) {
    if (message instanceof Message.AppendReply reply
        && !reply.matched()
        && reply.lastIndex() == 0
        && isSnapshottable.test(to)) {
      Peer replica = protocol.bootstrap().replica(from);
      Report known = reports[to][from];
      if (replica != null
          && (known == null || known.term < reply.term() || !known.replica.equals(replica))) {
        Report report = new Report(reply.term(), replica, reply.matchIndex(), simulation.now());
        report.isWaived = senderDead;
        reports[to][from] = report;
      } else if (known != null && known.term == reply.term()) {
        known.isWaived = true;
      }
    }
  }

  @Override
  public void altered(int from, int to) {
    Report report = reports[to][from];
    if (report != null) {
      report.isWaived = true;
    }
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (message instanceof Message.StateLostReply) {
      requestTerms[from] = message.term();
    }
    Report report = reports[from][to];
    if (report == null || report.isWaived || report.term != message.term()) {
      return;
    }
    if (message instanceof Message.AppendEntries append) {
      report.isWaived = append.prev().index() >= report.index;
      require(append.prev().index() > 0, from, report, "its log from the start");
    } else if (message instanceof Message.SnapshotChunk chunk && requestTerms[to] != report.term) {
      boolean isFresh = chunk.last().index() >= report.index;
      require(isFresh, from, report, "the old snapshot at " + chunk.last());
      simulation.marks().hitIf(isLearner(report), SnapshotCoverage.FRESH_SNAPSHOT_SENT);
    }
  }

  private void require(boolean holds, int leader, Report report, String sent) {
    if (!holds && isLearner(report)) {
      throw protocol.fail(
          "FRESH_SNAPSHOT",
          leader,
          "sent "
              + sent
              + " to the new learner "
              + report.replica.id()
              + ", instead of a snapshot that reaches index "
              + report.index);
    }
  }

  /// Whether the replica has had no vote since its report.
  private boolean isLearner(Report report) {
    for (Membership membership : protocol.members().since(report.receivedAt)) {
      Member member = membership.member(report.replica);
      if (member != null && member.role().votes()) {
        return false;
      }
    }
    return true;
  }
}
