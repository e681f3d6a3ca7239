package io.bowline.raft.model;

import java.util.List;

/**
 * A requested change to a group's membership or settings. Changes passed in one call take effect
 * together as one configuration change (§6).
 */
public sealed interface MemberChange {
  /** Adds a voter. The node is a learner until it has caught up (thesis §4.2.1). */
  record AddVoter(NodeId id, String address) implements MemberChange {}

  /** Adds a learner, which receives entries but does not vote. */
  record AddLearner(NodeId id, String address) implements MemberChange {}

  /** A learner becomes a voter, once it has caught up. */
  record Promote(NodeId id) implements MemberChange {}

  /** A voter becomes a learner. */
  record Demote(NodeId id) implements MemberChange {}

  /** Removes a voter. The same incarnation can never rejoin (identity 17). */
  record Remove(NodeId id) implements MemberChange {}

  /** Removes a learner. The same incarnation can never rejoin. */
  record RemoveLearner(NodeId id) implements MemberChange {}

  /**
   * Replaces a member with a new replica in the same role. The node ID may be reused (identity 18).
   */
  record Replace(NodeId old, NodeId id, String address) implements MemberChange {}

  /** Changes a member's address. */
  record Move(NodeId id, String address) implements MemberChange {}

  /** Sets a member's priority and attributes; see {@link Member}. */
  record Describe(NodeId id, int priority, List<String> attributes) implements MemberChange {
    /** Copies the attributes. */
    public Describe {
      attributes = List.copyOf(attributes);
    }
  }

  /** Changes the session and lease limits. The levels in {@code settings} are ignored. */
  record Settings(GroupSettings settings) implements MemberChange {}

  /**
   * Raises the feature level, allowing the library to write that level's formats from this entry
   * on.
   */
  record RaiseFeatureLevel(int level) implements MemberChange {}

  /**
   * Raises the application level, allowing the application to use that level's features from this
   * entry on.
   */
  record RaiseApplicationLevel(int level) implements MemberChange {}
}
