package io.bowline.raft.runtime.compare;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.compare.HashReport.Hash;
import io.bowline.raft.runtime.compare.HashReport.Standing;
import io.bowline.raft.runtime.compare.HashReport.State;
import io.bowline.raft.runtime.compare.HashReport.Status;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Decides whether this replica is *outvoted* (protocol.md rule 45).
///
/// 1. The replica becomes a *suspect* when a majority of the voters report one hash for a position
///    at which it has another. A suspect still serves, but its hashes count for nobody.
/// 2. Its reports say so. A member that is no suspect itself confirms that it has seen one.
/// 3. The suspect is outvoted once such a majority has confirmed.
/// 4. It is cleared when a majority has its state, at or after the last disputed index.
///
/// The confirmation keeps a majority serving. Without it, replicas whose replies are random could
/// each be outvoted at another position, by reports that are still in flight. With it, consider the
/// outvoted replica that became a suspect last. All others were suspects by then and could not
/// confirm, so the majority that did confirm contains no outvoted replica.
///
/// Guarded by the lock of its [ReplicaComparator].
final class OutvoteTracker {
  private static final int MAX_DISSENT = 2 * HashReport.MAX_WINDOWS;

  /// A member's latest report.
  ///
  /// @param dissent its recent hashes that differ from this replica's, oldest first. Empty for a
  ///   suspect
  private record Witness(
      long stateId, Standing standing, @Nullable State state, SequencedSet<Hash> dissent) {
    Status status() {
      return standing.status();
    }

    boolean confirms(long suspectStateId) {
      return standing.confirmedStateId() == suspectStateId;
    }
  }

  private final Peer self;
  private final Map<Peer, Witness> witnesses = new LinkedHashMap<>();

  /// Invariant: it returns to `TRUSTED` only together with a new state ID.
  private Status status = Status.TRUSTED;

  /// The highest index at which a majority is known to differ, or 0 for a trusted replica.
  private long disputedIndex;

  OutvoteTracker(Peer self) {
    this.self = self;
  }

  Status status() {
    return status;
  }

  long disputedIndex() {
    return disputedIndex;
  }

  /// Returns the members whose latest report has this status.
  List<Peer> membersWith(Status reported) {
    return witnesses.entrySet().stream()
        .filter(known -> known.getValue().status() == reported)
        .map(Map.Entry::getKey)
        .toList();
  }

  /// Forgets all reports. The replica is outvoted at the index, or trusted if that is 0.
  void reset(long outvotedIndex) {
    witnesses.clear();
    disputedIndex = outvotedIndex;
    status = outvotedIndex == 0 ? Status.TRUSTED : Status.OUTVOTED;
  }

  /// Returns what to tell a member.
  Standing standingFor(NodeId member) {
    for (Map.Entry<Peer, Witness> known : witnesses.entrySet()) {
      if (status == Status.TRUSTED
          && known.getKey().id().equals(member)
          && known.getValue().status() != Status.TRUSTED) {
        return new Standing(status, known.getValue().stateId());
      }
    }
    return new Standing(status, 0);
  }

  /// Counts a member's report, of which the hashes in `dissent` contradict this replica.
  void onReport(
      Peer from, HashReport report, List<Hash> dissent, Membership members, long ownStateId) {
    witnesses.keySet().removeIf(peer -> members.member(peer) == null);
    Witness before = witnesses.get(from);
    Witness now =
        new Witness(report.stateId(), report.standing(), report.state(), new LinkedHashSet<>());
    witnesses.put(from, now);
    if (now.status() != Status.TRUSTED) {
      return;
    } else if (before != null && before.stateId() == now.stateId()) {
      now.dissent().addAll(before.dissent());
    }
    now.dissent().addAll(dissent);
    while (now.dissent().size() > MAX_DISSENT) {
      now.dissent().removeFirst();
    }
    for (Hash hash : now.dissent()) {
      Predicate<Witness> dissents = witness -> witness.dissent().contains(hash);
      if (isMajority(members, false, dissents)) {
        disputedIndex = Math.max(disputedIndex, hash.lastIndex());
        boolean isConfirmed = isMajority(members, false, dissents.and(w -> w.confirms(ownStateId)));
        status = isConfirmed || status == Status.OUTVOTED ? Status.OUTVOTED : Status.SUSPECT;
      }
    }
  }

  /// Returns whether this hash of its state clears the replica. Other outvoted replicas do not
  /// count, or those that were promoted together could overturn the verdict.
  boolean isClearedBy(State own, Membership members) {
    return status != Status.TRUSTED
        && own.index() >= disputedIndex
        && isMajority(
            members, true, other -> other.status() != Status.OUTVOTED && own.equals(other.state()));
  }

  /// A joint membership needs a majority of both its old and its new voters.
  private boolean isMajority(Membership members, boolean countsSelf, Predicate<Witness> counts) {
    int incoming = 0;
    int outgoing = 0;
    for (Member member : members.members()) {
      Witness witness = witnesses.get(member.peer());
      int vote = (member.is(self) ? countsSelf : witness != null && counts.test(witness)) ? 1 : -1;
      incoming += member.role().votesIncoming() ? vote : 0;
      outgoing += member.role().votesOutgoing() ? vote : 0;
    }
    return incoming > 0 && outgoing > 0;
  }
}
