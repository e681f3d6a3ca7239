package io.bowline.raft.testkit.cluster;

/// Notified at the start and end of a fault-free phase: an interval of a simulation in which no
/// faults are injected and stricter checks apply.
public interface FaultFreePhaseListener {
  /// Called once all healthy members follow one leader and have caught up. No fault is injected
  /// until the phase ends.
  void onPhaseStart(long now);

  /// Called when the fault-free phase ends: because faults resume, because the nodes must agree on
  /// a leader again, or because the run enters its final recovery.
  void onPhaseEnd(long now);

  /// Called whenever a leader steps down, in or outside a fault-free phase.
  default void onLeadershipLost(int slot, long term) {}
}
