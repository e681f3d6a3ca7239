package io.bowline.raft.runtime;

import io.bowline.raft.core.Effect;
import io.bowline.raft.core.Sought;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells the node what its core has decided or what went wrong there, and draws the consequences.
 */
final class RaftStageListener implements LoopListener {
  private final NodeRuntime node;
  private final PeerAddresses peers;
  private final NodeReports reports;
  private final LeaderlessWatch leaderless;

  RaftStageListener(
      NodeRuntime node, PeerAddresses peers, NodeReports reports, long electionTimeoutNanos) {
    this.node = node;
    this.peers = peers;
    this.reports = reports;
    this.leaderless =
        new LeaderlessWatch(
            electionTimeoutNanos,
            seconds -> reports.leaderless(seconds, peers.membership(), node::complaint));
  }

  @Override
  public void roleChanged(Effect.RoleChanged change) {
    reports.roleChanged(change, peers.of(change.leader()));
    node.health().leader(change.leader() != null);
  }

  @Override
  public void membershipChanged(Effect.MembershipChanged change) {
    peers.tell(change.membership());
    reports.membershipChanged(change.index(), change.membership());
    node.greetNewMembers();
    reports.leaderIsAt(peers.of(reports.view().leader()));
  }

  @Override
  public void membersAnswered(Effect.MembersAnswered answer) {
    node.members().answered(answer.ticket(), answer.outcome());
  }

  @Override
  public void membershipCommitted(Effect.MembershipCommitted committed) {
    node.committed(committed.index(), committed.membership());
  }

  @Override
  public void catchingUp(Effect.CatchingUp news) {
    node.members().catchingUp(news.ticket(), news.progress());
  }

  @Override
  public void handsOver(@Nullable String why) {
    if (why != null) {
      reports.handsOver(why);
    } else {
      node.loop().task(() -> {}); // a turn for the proposals that have waited
    }
  }

  @Override
  public void transferred(Effect.Transferred answer) {
    node.leadership().answered(answer.ticket(), answer.outcome());
  }

  @Override
  public void lookFor(List<Sought> nodes) {
    peers.lookFor(nodes);
  }

  @Override
  public void reset(Effect.Reset reset) {
    reports.reset(reset);
  }

  @Override
  public void unhealthy(@Nullable String reason) {
    if (reason != null) {
      reports.unhealthy(reason);
    }
    node.health().contradicted(reason != null);
  }

  @Override
  public void turned(long nowNanos, long applicable) {
    node.health().look(nowNanos, applicable);
    node.farewell.look(nowNanos);
    long next =
        leaderless.look(reports.view().leader() == null && node.removedAt().isEmpty(), nowNanos);
    if (next != Alarm.NEVER && !peers.votes()) { // a voter has a turn at each election timeout
      node.health().lookAgainBy(next);
    }
  }

  /** durability D-e: only a restart opens the log again. */
  @Override
  public void writeFailed(IOException cause) {
    node.halt(
        "a write to the log failed ("
            + (cause.getMessage() == null ? cause : cause.getMessage())
            + "): mend the disk and restart the process; see docs/operations/failed-write.md",
        cause);
  }

  @Override
  public void readFailed(long index, StorageException cause) {
    node.halt(
        "entries from "
            + index
            + " on, which a follower needs, cannot be read: "
            + cause.getMessage()
            + "; see docs/operations/damaged-log.md",
        cause);
  }

  @Override
  public void crashed(Throwable cause) {
    node.halt(
        "the raft stage threw " + cause + ": keep the files, report it, and restart the process",
        cause);
  }
}
