package io.bowline.raft.testkit;

import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Defines a simulation run: a seed and optional fixed parameters. Immutable.
///
/// @param seed determines every choice that the other components leave open
/// @param nodes the number of voters, 1 to 7, or 0 for a random number
/// @param clients the number of clients, 1 to 16, or 0 for a random number
/// @param areas the enabled fault categories
/// @param schedule the faults to inject, or `null` to generate them from the seed
/// @param maxOperations the limit on client operations, or [Long#MAX_VALUE] for none
/// @param length the virtual time during which faults are injected before the cluster is healed, or
///   `null` for a random 10 to 40 s
/// @param layout how the nodes store their groups. The default, `null`, gives a service
///   [StorageLayout#GROUP_DIRECTORY]
/// @param upgrade whether odd seeds deploy a user's service during the run; see [#withUpgrade]
public record RunPlan(
    long seed,
    int nodes,
    int clients,
    Set<FaultArea> areas,
    @Nullable FaultSchedule schedule,
    long maxOperations,
    @Nullable Duration length,
    @Nullable StorageLayout layout,
    boolean upgrade) {

  /// The maximum number of initial voters in a run.
  public static final int MAX_NODES = ClusterSettings.MAX_NODES;

  /// The maximum number of clients in a run.
  public static final int MAX_CLIENTS = ClusterSettings.MAX_CLIENTS;

  /// Validates the components.
  ///
  /// @throws IllegalArgumentException if `nodes` or `clients` is out of range, or `maxOperations`
  ///   or `length` is negative
  public RunPlan {
    if (nodes < 0 || nodes > MAX_NODES || clients < 0 || clients > MAX_CLIENTS) {
      throw new IllegalArgumentException(
          "a run takes 0 to "
              + MAX_NODES
              + " nodes and 0 to "
              + MAX_CLIENTS
              + " clients (0 means random), but got "
              + nodes
              + " and "
              + clients);
    }
    if (maxOperations < 0) {
      throw new IllegalArgumentException("maxOperations is negative: " + maxOperations);
    }
    if (length != null && length.isNegative()) {
      throw new IllegalArgumentException("length is negative: " + length);
    }
    EnumSet<FaultArea> copy = EnumSet.noneOf(FaultArea.class);
    copy.addAll(areas);
    // An EnumSet has a fixed iteration order, which keeps runs deterministic.
    areas = Collections.unmodifiableSet(copy);
  }

  /// Returns a plan that enables all categories of fault and derives everything else, such as
  /// cluster size and run length, from the seed.
  public static RunPlan of(long seed) {
    return new RunPlan(
        seed, 0, 0, EnumSet.allOf(FaultArea.class), null, Long.MAX_VALUE, null, null, false);
  }

  /// Returns a copy with the given storage layout. Idle groups then quiesce only in a host
  /// directory.
  ///
  /// @param other the layout, or `null` to leave it open
  /// @return the copy
  public RunPlan withLayout(@Nullable StorageLayout other) {
    return new RunPlan(
        seed, nodes, clients, areas, schedule, maxOperations, length, other, upgrade);
  }

  /// Returns a copy that also tests the upgrade from [ServiceUnderTest#upgradedFrom], or does not.
  /// With an odd seed, the nodes then start with the older version. They are upgraded and rolled
  /// back at random, and finally the application level is raised. Half of the commands come from
  /// the older version's generator. Such a run ignores the model; instead, both versions must give
  /// equal replies and have equal [`canonical
  /// forms`][io.bowline.raft.ComparableState#canonicalForm] until the raise. A run with an even
  /// seed is unchanged.
  public RunPlan withUpgrade(boolean enabled) {
    return new RunPlan(
        seed, nodes, clients, areas, schedule, maxOperations, length, layout, enabled);
  }

  /// Returns whether this run starts with the service's older version.
  public boolean startsWithPreviousVersion() {
    return upgrade && (seed & 1) == 1;
  }

  /// Returns a copy with the given seed.
  public RunPlan withSeed(long other) {
    return new RunPlan(
        other, nodes, clients, areas, schedule, maxOperations, length, layout, upgrade);
  }

  /// Returns a copy with the given number of voters, 1 to 7, or 0 for a random number.
  public RunPlan withNodes(int count) {
    return new RunPlan(
        seed, count, clients, areas, schedule, maxOperations, length, layout, upgrade);
  }

  /// Returns a copy with the given number of clients, 1 to 16, or 0 for a random number.
  public RunPlan withClients(int count) {
    return new RunPlan(seed, nodes, count, areas, schedule, maxOperations, length, layout, upgrade);
  }

  /// Returns a copy that injects only faults of the given categories.
  public RunPlan withAreas(Set<FaultArea> enabledAreas) {
    return new RunPlan(
        seed, nodes, clients, enabledAreas, schedule, maxOperations, length, layout, upgrade);
  }

  /// Returns a copy that injects the given faults, or random faults if `null`.
  public RunPlan withSchedule(@Nullable FaultSchedule faults) {
    return new RunPlan(seed, nodes, clients, areas, faults, maxOperations, length, layout, upgrade);
  }

  /// Returns a copy with the given limit on client operations.
  public RunPlan withMaxOperations(long limit) {
    return new RunPlan(seed, nodes, clients, areas, schedule, limit, length, layout, upgrade);
  }

  /// Returns a copy with the given virtual duration, or a random duration if `null`.
  ///
  /// For random faults, choose at least 20 seconds. A calm period without faults takes up to 12
  /// seconds of each run, so a run of 6 seconds or less rarely has any fault. A given schedule gets
  /// no such period.
  public RunPlan withLength(@Nullable Duration time) {
    return new RunPlan(seed, nodes, clients, areas, schedule, maxOperations, time, layout, upgrade);
  }
}
