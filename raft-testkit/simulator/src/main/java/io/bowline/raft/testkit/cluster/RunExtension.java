package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Lets Bowline's own harness choose a run's settings, and add the checks that test only the
/// library. A run calls the methods in the order of their declaration.
public interface RunExtension {
  ClusterSettings settings(Simulation simulation);

  /// Called when the machines exist, but not yet the clients.
  default void installDirectories(Cluster cluster, ClusterSettings settings) {}

  /// Called before any node starts.
  default void prepare(Cluster cluster, ClusterSettings settings) {}

  /// Called when the nodes have started, before any time has passed.
  default void started() {}

  /// Called when the faults have ended.
  default void healed() {}

  /// Called when all calls have ended, and the replicas have caught up.
  default void settled() {}

  /// Called after all other checks.
  ///
  /// @param await runs until a condition holds, or fails with the name of that goal
  default void ended(
      Supplier<List<Integer>> healthySlots,
      BiConsumer<String, BooleanSupplier> await,
      BooleanSupplier isSettled) {}
}
