package io.bowline.raft.host.autopilot;

import io.bowline.raft.host.common.HostMessage.PlacementState;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import org.jspecify.annotations.Nullable;

/// Decides every second whether the placed groups let this host be ready, and publishes the
/// decision through the health of its root groups. An orchestrator stops the next host once this
/// one is ready, so it must have finished starting and have no [missing
/// replica][MissingReplicaTracker].
///
/// Starting gives the leaders time to report missing replicas. It needs no particular peer, so a
/// slow host or a leaderless group cannot keep this host unready.
///
/// Owned by [Autopilot]. Any thread may call [#isReady].
final class HostReadiness {
  private static final long START_NANOS = 10_000_000_000L;

  /// Applies once every known host has had all its replicas serving, unless this host started
  /// empty. Only a leader can tell such a host what it has lost, and the groups that it led may
  /// still be electing.
  private static final long QUICK_START_NANOS = 3_000_000_000L;

  private final Autopilot host;
  private final ReplicaStore store;
  private final MissingReplicaTracker missing;
  private final PlacementReporter reports;

  // The last times at which the conditions for the two ends of starting did not hold.
  private long lastUnhealthyNanos;
  private long lastIncompleteNanos;

  private boolean hasStarted;
  private volatile boolean isReady;

  HostReadiness(
      Autopilot host,
      ReplicaStore store,
      MissingReplicaTracker missing,
      PlacementReporter reports) {
    this.host = host;
    this.store = store;
    this.missing = missing;
    this.reports = reports;
    this.lastUnhealthyNanos = host.now();
    this.lastIncompleteNanos = host.now();
  }

  boolean isReady() {
    return isReady || !store.exists();
  }

  /// Decides again, and returns the state to report to the other hosts.
  PlacementState update() {
    PlacementState state = state();
    isReady =
        store.exists()
            && (state == PlacementState.READY
                || (state == PlacementState.MISSING_REPLICA && breaksTie()));
    String problem = problem();
    for (GroupController root : host.roots()) {
      root.runtime.setHostUnready(!isReady());
      root.runtime.guard().failures().update(Work.PLACEMENT, problem);
    }
    return state;
  }

  private PlacementState state() {
    if (!store.exists()) {
      lastUnhealthyNanos = host.now(); // the application may still open a host directory
      lastIncompleteNanos = host.now();
      return host.hasHealthyRoot() ? PlacementState.READY : PlacementState.OPENING;
    } else if (!hasStarted) {
      boolean isHealthy = store.isResumed() && host.hasHealthyRoot();
      boolean isOpen = isHealthy && missing.haveAllServed();
      long now = host.now();
      lastUnhealthyNanos = isHealthy ? lastUnhealthyNanos : now;
      boolean hasData = host.roots().stream().noneMatch(root -> root.startedEmpty);
      lastIncompleteNanos = isOpen && hasData && haveOthersOpened() ? lastIncompleteNanos : now;
      hasStarted =
          now - lastUnhealthyNanos >= START_NANOS || now - lastIncompleteNanos >= QUICK_START_NANOS;
      if (!hasStarted) {
        return isOpen ? PlacementState.STARTING : PlacementState.OPENING;
      }
    }
    if (missing.hasLostReplica()) {
      return PlacementState.LOST_REPLICA;
    }
    return missing.hasMissingReplica() ? PlacementState.MISSING_REPLICA : PlacementState.READY;
  }

  private boolean haveOthersOpened() {
    return host.knownHosts().stream()
        .filter(id -> !id.equals(host.self))
        .map(reports::stateOf)
        .allMatch(state -> state != null && state != PlacementState.OPENING);
  }

  /// If every host has a missing replica, the first that has not lost any counts as ready. A
  /// Kubernetes Service then keeps an endpoint, while the disruption budget stays closed.
  private boolean breaksTie() {
    for (NodeId id : host.hosts.reports().keySet()) {
      PlacementState state = reports.stateOf(id);
      boolean yields =
          state == PlacementState.LOST_REPLICA
              || (state == PlacementState.MISSING_REPLICA && id.compareTo(host.self) > 0);
      if (!yields && !id.equals(host.self)) {
        return false;
      }
    }
    return true;
  }

  private @Nullable String problem() {
    if (missing.hasMissingReplica()) {
      return missing.describe();
    }
    for (GroupId group : store.closedGroups()) {
      String error = store.openError(group);
      if (error != null) {
        return "group " + group + " did not open: " + error;
      }
    }
    return null;
  }
}
