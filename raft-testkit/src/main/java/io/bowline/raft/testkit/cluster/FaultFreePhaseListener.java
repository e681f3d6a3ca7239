package io.bowline.raft.testkit.cluster;

/** Notified when a fault-free phase begins and ends. */
public interface FaultFreePhaseListener {
  /**
   * Called once all healthy members follow one leader and have caught up. No fault is injected
   * until the phase ends.
   */
  void onPhaseStart(long now);

  /**
   * Called when faults resume, the nodes must settle again, or the cluster is healed permanently.
   */
  void onPhaseEnd(long now);
}
