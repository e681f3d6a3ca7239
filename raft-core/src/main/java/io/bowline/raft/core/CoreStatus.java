package io.bowline.raft.core;

import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An immutable picture of a core, for metrics, checkers and operators. */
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
    List<Replication> peers) {
  /** Of a node that has no core yet, because its group is not founded (identity 6). */
  public static CoreStatus beforeFounding(NodeId self, Ballot ballot, Membership list) {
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
        List.of());
  }

  /**
   * One peer as its leader sees it.
   *
   * @param state {@code probe}, {@code replicate} or {@code snapshot}
   * @param condition what it has last said of itself; null if it has not answered this leader
   * @param stranger another directory that answers under its id; null if none does
   */
  public record Replication(
      Peer to,
      String state,
      int replication,
      long nextIndex,
      long matchIndex,
      long inflightBytes,
      @Nullable Condition condition,
      @Nullable Incarnation stranger) {}

  /**
   * A peer's last word about itself.
   *
   * @param heardNanos when it was last known to be there, on the clock of the steps
   * @param full its disk has no room (durability D-e)
   * @param stateLost it has no whole snapshot, and waits for one (durability P6)
   */
  public record Condition(long heardNanos, long applied, boolean full, boolean stateLost) {}
}
