package io.bowline.raft.core;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An immutable copy of a core's state, for metrics, simulator checks and operators.
/// `leaderProblem` is set only on a leader that is not able to serve.
public record CoreStatus(
    NodeId self,
    NodeRole role,
    long term,
    @Nullable Peer votedFor,
    @Nullable NodeId leader,
    EntryId last,
    long durableIndex,
    long commitIndex,
    @Nullable String unhealthy,
    long membershipIndex,
    Membership effective,
    MembershipAt committed,
    List<Replication> peers,
    @Nullable ServingProblem leaderProblem) {
  /// Returns the status of a replica that has no core yet because bootstrap is incomplete
  /// (identity.md rule 6).
  public static CoreStatus beforeBootstrap(NodeId self, Ballot ballot, Membership list) {
    return new CoreStatus(
        self,
        NodeRole.FOLLOWER,
        ballot.term(),
        ballot.votedFor(),
        null,
        EntryId.ZERO,
        0,
        0,
        null,
        0,
        list,
        new MembershipAt(EntryId.ZERO, list),
        List.of(),
        null);
  }

  /// The leader's view of one follower.
  ///
  /// @param state `probe`, `replicate` or `snapshot`
  /// @param condition the follower's latest report, or null if it has not replied to this leader
  /// @param unexpectedIncarnation a different incarnation that is connected under the follower's
  ///   node ID, or null
  /// @param problem why the follower is not able to serve, or null if it is
  public record Replication(
      Peer to,
      String state,
      int replication,
      long nextIndex,
      long matchIndex,
      long inflightBytes,
      @Nullable Condition condition,
      @Nullable Incarnation unexpectedIncarnation,
      @Nullable ServingProblem problem) {
    /// Whether the leader has found where this follower's log matches, and streams entries.
    public boolean isReplicating() {
      return state.equals(FollowerProgress.State.REPLICATE.toString());
    }

    /// Whether the leader is sending this follower a snapshot.
    public boolean isReceivingSnapshot() {
      return state.equals(FollowerProgress.State.SNAPSHOT.toString());
    }
  }

  /// A follower's latest report on its own health.
  ///
  /// @param heardNanos when the follower was last known to be alive, on the clock passed to
  ///   [RaftCore#step]
  /// @param full whether its disk is full (durability.md rule D-e)
  /// @param stateLost whether it has no intact snapshot and needs one from the leader
  ///   (durability.md rule P6)
  /// @param lostUpTo the index that it had acknowledged when it recently lost entries, or 0
  public record Condition(
      long heardNanos, long applied, boolean full, boolean stateLost, long lostUpTo) {}
}
