package io.bowline.raft.model;

import java.util.List;

/**
 * One wish about the members of a group or its settings. Several in one call become one change of
 * the configuration, so that no state lies between them (§6).
 */
public sealed interface MemberChange {
  /** A new voter: it is a learner until it has caught up (thesis §4.2.1). */
  record AddVoter(NodeId id, String address) implements MemberChange {}

  /** A new member that receives entries and does not count. */
  record AddLearner(NodeId id, String address) implements MemberChange {}

  /** A learner becomes a voter, once it has caught up. */
  record Promote(NodeId id) implements MemberChange {}

  /** A voter becomes a learner. */
  record Demote(NodeId id) implements MemberChange {}

  /** A voter is no member any more; its directory never will be again (identity 17). */
  record Remove(NodeId id) implements MemberChange {}

  /** The same of a learner. */
  record RemoveLearner(NodeId id) implements MemberChange {}

  /** A new directory takes the place and role of a member, also under its id (identity 18). */
  record Replace(NodeId old, NodeId id, String address) implements MemberChange {}

  /** The member is found at that address from now on. */
  record Move(NodeId id, String address) implements MemberChange {}

  /** Another priority and other attributes of the member; see {@link Member}. */
  record Describe(NodeId id, int priority, List<String> attributes) implements MemberChange {
    /** Keeps the attributes. */
    public Describe {
      attributes = List.copyOf(attributes);
    }
  }

  /** Other bounds of sessions and leases; the levels in them are not looked at. */
  record Settings(GroupSettings settings) implements MemberChange {}

  /** From this entry on the library may write what that level allows. */
  record RaiseFeatureLevel(int level) implements MemberChange {}

  /** From this entry on the application may do what that level of its own allows. */
  record RaiseApplicationLevel(int level) implements MemberChange {}
}
