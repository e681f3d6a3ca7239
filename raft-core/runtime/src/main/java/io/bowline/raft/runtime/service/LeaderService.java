package io.bowline.raft.runtime.service;

/// A component that works while the node leads. Its methods must not wait for other stages.
public interface LeaderService {
  /// Called once, when the node starts.
  default void start() {}

  /// Called on the apply stage after each batch that ends in the term which this node leads. The
  /// leadership may end at any moment, even before this call. A service that acts on other systems
  /// is also called on the Raft stage when the group turns out to be active.
  void onBatchApplied(long term);

  /// Called on the Raft stage after the role, term or known leader changed.
  void onRoleChanged();

  /// Called on the Raft stage after the effective membership or its settings changed.
  default void onMembershipChanged() {}

  /// Called once on the Raft stage, when the node closes or halts.
  void stop();
}
