package io.bowline.raft.runtime.handshake;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.transport.ReplicaState;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/// Explains to operators why a peer is unusable. Records which replica answers for each node ID and
/// the latest handshake failures.
///
/// Written by the handshake stage and read from any thread, under this object's lock.
public final class PeerDiagnostics {
  /// The maximum number of peers whose handshake failures are remembered; the oldest are dropped.
  /// The limit is needed because whoever connects can claim any node ID.
  static final int MAX_FAILED_PEERS = 4 * Membership.MAX_MEMBERS;

  /// A copy's first start looks like a restart, so it makes the original appear outdated.
  private static final String RESTORED_COPY =
      ": it is a restored copy, or it is the original and a copy of it was started elsewhere. "
          + "Stop any copy, and keep both directories; see docs/operations/copies.md";

  /// The last two reasons why a handshake with a peer failed, kept to avoid logging repeats. One
  /// would not suffice, because two reasons alternate when both sides reject the handshake.
  private record RecentFailures(String latest, @Nullable String previous) {}

  private final SequencedMap<NodeId, RecentFailures> failures = new LinkedHashMap<>();
  private final SequencedMap<NodeId, String> lastFailures = new LinkedHashMap<>();
  private final Map<NodeId, Incarnation> answering = new LinkedHashMap<>();

  /// Records a handshake failure, and returns whether it differs from the last two.
  synchronized boolean recordFailure(NodeId peer, String reason) {
    recordUnreportedFailure(peer, reason);
    RecentFailures before = failures.get(peer);
    if (before != null && reason.equals(before.latest())) {
      return false;
    }
    failures.put(peer, new RecentFailures(reason, before == null ? null : before.latest()));
    if (failures.size() > MAX_FAILED_PEERS) {
      failures.pollFirstEntry();
    }
    return before == null || !reason.equals(before.previous());
  }

  /// Records a failure for status reports only, so that [#recordFailure] still takes it for new.
  /// Returns whether it differs from the last one.
  synchronized boolean recordUnreportedFailure(NodeId peer, String reason) {
    String before = lastFailures.put(peer, reason);
    if (lastFailures.size() > MAX_FAILED_PEERS) {
      lastFailures.pollFirstEntry();
    }
    return !reason.equals(before);
  }

  public synchronized @Nullable String lastFailure(NodeId peer) {
    return lastFailures.get(peer);
  }

  synchronized void clearFailures(NodeId peer) {
    failures.remove(peer);
    lastFailures.remove(peer);
  }

  /// Records which replica is connected under a node ID, or null if none is. Returns whether that
  /// replica is new for the ID.
  synchronized boolean recordReplica(NodeId id, @Nullable Incarnation incarnation) {
    if (incarnation == null) {
      answering.remove(id);
      return false;
    }
    return !incarnation.equals(answering.put(id, incarnation));
  }

  /// Returns a warning if the node connected under a member's ID has a different data directory
  /// than the membership lists, otherwise null.
  synchronized @Nullable String describeMismatch(NodeId id, Membership membership) {
    Incarnation actual = answering.get(id);
    Member member = membership.member(id);
    if (actual == null
        || member == null
        || member.incarnation() == null
        || membership.names(new Peer(id, actual))) {
      return null;
    }
    return id
        + " does not count as a member: it has incarnation "
        + actual
        + ", but the membership lists "
        + member.incarnation();
  }

  /// Describes the connection to each voter other than `self`.
  public synchronized List<String> describeVoters(NodeId self, Membership membership) {
    return membership.members().stream()
        .filter(member -> member.role().votes() && !member.id().equals(self))
        .map(member -> describe(member, membership))
        .toList();
  }

  private String describe(Member member, Membership membership) {
    NodeId id = member.id();
    if (answering.containsKey(id)) {
      String mismatch = describeMismatch(id, membership);
      return mismatch != null ? mismatch : id + " is connected";
    }
    String failure = lastFailure(id);
    return id
        + " cannot be reached at "
        + member.address()
        + (failure == null ? "" : " (" + failure + ")");
  }

  /// Builds the error for a peer that was restored from a copy: its boot ID cannot follow the one
  /// last seen from it.
  static String describeRestoredPeer(NodeId peer, ReplicaState remote, @Nullable BootId seen) {
    return "node "
        + peer
        + " at "
        + remote.address()
        + " has boot ID "
        + remote.start()
        + ", but the same replica was already seen with "
        + seen
        + RESTORED_COPY;
  }

  /// Builds the error for a local data directory that was restored from a copy: it has no record of
  /// a startup that a peer remembers.
  static String describeRestoredSelf(
      NodeId peer, ReplicaState remote, BootId remembered, BootId now) {
    return peer
        + " at "
        + remote.address()
        + " remembers "
        + remembered
        + " of this replica, which is missing from its boot history (the current boot ID is "
        + now
        + ")"
        + RESTORED_COPY;
  }

  /// Builds the error for a start that a peer remembers, and that is older than all records.
  static String describeForgottenBoot(NodeId peer, Identity self, BootId remembered) {
    return peer
        + " remembers start "
        + remembered.counter()
        + " of "
        + self.node()
        + ", which is now at start "
        + self.startCounter()
        + " and has no record that old. If the data directory of "
        + self.node()
        + " was never restored from a copy, stop that node and run `bowline confirm DIR`;"
        + " see docs/operations/copies.md";
  }
}
