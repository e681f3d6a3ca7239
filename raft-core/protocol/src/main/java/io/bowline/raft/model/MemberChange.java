package io.bowline.raft.model;

import java.util.List;

/// A requested change to a group's membership or settings. Changes passed in one call take effect
/// together as one configuration change (§6).
public sealed interface MemberChange {
  /// Adds a voter. The node is a learner until it has caught up (thesis §4.2.1).
  record AddVoter(NodeId id, String address) implements MemberChange {}

  /// Adds a learner, which receives entries but does not vote.
  record AddLearner(NodeId id, String address) implements MemberChange {}

  /// A learner becomes a voter, once it has caught up.
  record Promote(NodeId id) implements MemberChange {}

  /// A voter becomes a learner.
  record Demote(NodeId id) implements MemberChange {}

  /// Removes a voter. The node can be added again only with a new incarnation (data directory ID)
  /// (identity.md rule 17).
  record Remove(NodeId id) implements MemberChange {}

  /// Removes a learner. The node can be added again only with a new incarnation (data directory
  /// ID).
  record RemoveLearner(NodeId id) implements MemberChange {}

  /// Replaces a member with a new replica in the same role. The node ID may be reused (identity.md
  /// rule 18).
  record Replace(NodeId old, NodeId id, String address) implements MemberChange {}

  /// Changes a member's address.
  record Move(NodeId id, String address) implements MemberChange {}

  /// Sets a member's priority and attributes; see [Member].
  record Describe(NodeId id, int priority, List<String> attributes) implements MemberChange {
    /// Copies the attributes.
    public Describe {
      attributes = List.copyOf(attributes);
    }
  }

  /// Changes the group's limits on client sessions and leader leases. The feature and application
  /// levels in `settings` are ignored, because separate changes raise them.
  record Settings(GroupSettings settings) implements MemberChange {}

  /// Raises the group's feature level, the version of the library's formats that all members must
  /// support. The library may write the newer formats from this change's log entry on.
  record RaiseFeatureLevel(int level) implements MemberChange {}

  /// Raises the group's application level, an application-defined version that all members must
  /// support. The application may use that version's features from this change's log entry on.
  record RaiseApplicationLevel(int level) implements MemberChange {}
}
