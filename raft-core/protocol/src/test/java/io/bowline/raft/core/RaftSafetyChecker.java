package io.bowline.raft.core;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

/// Checks Raft's safety properties (Figure 3) across all nodes of a [RandomCluster].
final class RaftSafetyChecker {
  private record Written(long termBefore, ByteBuffer bytes) {}

  private final Membership initial;
  private final Map<NodeId, TestNode> nodes;
  private final Map<Long, NodeId> leaders = new HashMap<>();
  private final Map<EntryId, Written> written = new HashMap<>();
  private final List<EntryBatch> committed = new ArrayList<>();

  RaftSafetyChecker(Membership initial, Map<NodeId, TestNode> nodes) {
    this.initial = initial;
    this.nodes = nodes;
  }

  void require(boolean holds, Supplier<String> otherwise) {
    if (!holds) {
      throw new AssertionError(otherwise.get());
    }
  }

  long committed() {
    return committed.size();
  }

  /// Returns the committed entry at the index.
  EntryBatch committedEntry(long index) {
    return committed.get((int) index - 1);
  }

  List<EntryBatch> committedUpTo(long index) {
    return List.copyOf(committed.subList(0, (int) index));
  }

  /// Checks Log Matching: entries with the same index and term are identical, as are their
  /// predecessors.
  void appended(TestNode node, List<EntryBatch> entries) {
    for (EntryBatch entry : entries) {
      EntryId id = entry.last();
      long before = id.index() == 1 ? 0 : node.entry(id.index() - 1).termAt(id.index() - 1);
      Written now = new Written(before, entry.slice(0));
      Written first = written.putIfAbsent(id, now);
      require(first == null || first.equals(now), () -> "two entries at " + id + " on " + node.id);
    }
  }

  /// Checks State Machine Safety, and that committed entries are durable on a quorum (durability.md
  /// rule O4).
  void committed(TestNode node, long index) {
    require(index > node.commitIndex, () -> node.id + " commits " + index + " again");
    for (long i = node.commitIndex + 1; i <= index; i++) {
      EntryBatch entry = node.entry(i);
      if (i <= committed.size()) {
        EntryBatch agreed = committed.get((int) i - 1);
        require(
            agreed.slice(0).equals(entry.slice(0)),
            () ->
                node.id
                    + " commits "
                    + entry.last()
                    + ", which differs from the committed entry "
                    + agreed.last());
      } else {
        require(
            isOnAQuorum(entry), () -> entry.last() + " is committed but not durable on a quorum");
        committed.add(entry);
      }
    }
    node.commitIndex = index;
  }

  private boolean isOnAQuorum(EntryBatch entry) {
    int copies = 0;
    int voters = 0;
    for (Member member : initial.members()) {
      if (member.role().votesIncoming()) {
        voters++;
        TestNode holder = Objects.requireNonNull(nodes.get(member.id()));
        copies += holder.holdsDurably(entry) ? 1 : 0;
      }
    }
    return copies > voters / 2;
  }

  /// Checks Election Safety and Leader Completeness.
  void roleChanged(TestNode node, Effect.RoleChanged change) {
    require(change.term() >= node.term, () -> node.id + " goes back to term " + change.term());
    node.term = change.term();
    node.role = change.role();
    if (change.role() == NodeRole.LEADER) {
      NodeId other = leaders.putIfAbsent(change.term(), node.id);
      require(
          other == null, () -> "term " + change.term() + " has leaders " + node.id + ", " + other);
      for (EntryBatch entry : committed) {
        require(
            has(node, entry), () -> "leader " + node.id + " lacks committed entry " + entry.last());
      }
    }
  }

  private static boolean has(TestNode node, EntryBatch entry) {
    long index = entry.firstIndex();
    return node.log.size() >= index && node.entry(index).termAt(index) == entry.termAt(index);
  }

  /// Checks that a message's term is durable before it is sent. Pre-vote messages are exempt.
  void checkSend(TestNode node, Message message) {
    boolean isPreVote =
        message instanceof Message.PreVote || message instanceof Message.PreVoteReply;
    require(
        isPreVote || message.term() <= node.durableBallot.term(),
        () ->
            node.id
                + " sends "
                + message
                + ", but its durable term and vote are "
                + node.durableBallot);
  }

  /// Checks that no durable entry has a term above the durable term (durability.md rule O2).
  void checkDurableTerm(TestNode node) {
    int last = node.durableLog.size();
    long term = last == 0 ? 0 : node.durableLog.get(last - 1).termAt(last);
    require(
        term <= node.durableBallot.term(), () -> node.id + " has an entry above its durable term");
  }

  void restarted(TestNode node) {
    node.role = NodeRole.FOLLOWER;
  }

  /// Returns whether the group can survive the loss of one node's disk. A node with a new disk no
  /// longer counts as a member (identity.md rule 13), so the remaining voters must form a quorum.
  boolean toleratesWipe() {
    return initial.members().stream().filter(m -> m.role().votesIncoming()).count() >= 3;
  }

  /// Returns whether the node is a member with its current data directory, which is not so after a
  /// wipe.
  boolean isMember(TestNode node) {
    return initial.names(node.peer());
  }
}
