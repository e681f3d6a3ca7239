package io.bowline.raft.bootstrap;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.ReplicaState;

/// Messages that explain why bootstrap rejected a peer or excluded this replica.
final class RejectionMessages {
  private static final String RUNBOOK_HINT = "; see docs/operations/founding.md";

  private RejectionMessages() {}

  /// Builds the error message for two replicas that belong to separately created groups, as their
  /// different bootstrap IDs show (identity.md rule 7).
  static String bootstrapIdMismatch(
      NodeId self, ReplicaState mine, NodeId peer, ReplicaState theirs) {
    return self
        + " has bootstrap ID "
        + mine.founding().id()
        + ", but "
        + peer
        + " has bootstrap ID "
        + theirs.founding().id()
        + ": they were bootstrapped separately and cannot form one group"
        + RUNBOOK_HINT;
  }

  /// Explains that a peer completed bootstrap with a membership that omits this replica
  /// (identity.md rule 7).
  static String excluded(NodeId self, ReplicaState mine, GroupLink link, ReplicaState theirs) {
    return self
        + " with incarnation "
        + mine.incarnation()
        + " stays out of the group: "
        + link.peer()
        + " at "
        + theirs.address()
        + " completed bootstrap "
        + theirs.founding().id()
        + " without this replica, which serves no requests until autopilot or an operator adds it"
        + RUNBOOK_HINT;
  }

  /// Describes a peer whose initial member list or settings differ (identity.md rule 9).
  static String initialListMismatch(NodeId self, Membership mine, NodeId peer, long theirHash) {
    return peer
        + " has a different initial member list or settings (hash "
        + hex(theirHash)
        + ") than "
        + self
        + " (hash "
        + hex(mine.listHash())
        + ", members "
        + mine.members().stream().map(Member::id).toList()
        + "): give every initial member the same list and settings"
        + RUNBOOK_HINT;
  }

  private static String hex(long hash) {
    return String.format(java.util.Locale.ROOT, "%016x", hash);
  }
}
