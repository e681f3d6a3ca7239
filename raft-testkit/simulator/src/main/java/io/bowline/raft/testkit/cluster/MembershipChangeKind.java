package io.bowline.raft.testkit.cluster;

/// The kinds of membership change that a simulated operator requests. The affected node is chosen
/// at the time of the request.
public enum MembershipChangeKind {
  ADD,
  ADD_LEARNER,
  PROMOTE,
  DEMOTE,
  REMOVE,
  REMOVE_LEARNER,
  REPLACE,
  /// Replaces a member that lost its disk with a new replica under the same node ID. Wipes a disk
  /// first if none is lost.
  REPLACE_SAME_ID,
  MOVE,
  DESCRIBE,
  /// Changes the group settings, usually to tighter session limits.
  SET,
  /// Combines up to three changes to different nodes in one request.
  SEVERAL,
  /// Tries to add a removed replica again without wiping it.
  ADD_REMOVED,
  /// Requests an arbitrary change, which may be invalid.
  NONSENSE,
  /// Raises the feature level. Even a healthy group refuses this while any member is down.
  RAISE_FEATURE_LEVEL;

  /// Returns whether a healthy group is expected to accept this kind of change.
  boolean isValid() {
    return this != ADD_REMOVED && this != NONSENSE && this != RAISE_FEATURE_LEVEL;
  }
}
