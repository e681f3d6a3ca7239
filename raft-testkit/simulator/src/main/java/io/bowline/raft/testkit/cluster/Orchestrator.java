package io.bowline.raft.testkit.cluster;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.engine.Prng;
import java.util.Set;
import java.util.function.IntPredicate;

/// Manages the pods of a cluster under autopilot. A [RunExtension] that turns autopilot on supplies
/// it.
public interface Orchestrator {
  /// Returns the machine's configuration, which is the same at every start.
  AutopilotConfig config(int slot);

  /// Writes a list, once the group has formed. It reaches each host that it does not miss later.
  void editList(Set<NodeId> hosts, Set<NodeId> missed, Prng delays);

  /// Starts the selected pods, and stops the others.
  void scale(IntPredicate runs);

  /// Returns whether a disruption budget would allow an eviction, because every pod is ready.
  boolean mayEvict();

  void onReady(int slot);

  /// Restarts a ready pod on an empty volume.
  void wipe(int slot);
}
