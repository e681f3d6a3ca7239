package io.bowline.raft.host.autopilot;

import io.bowline.raft.host.common.HostMessage.MissedReplica;
import io.bowline.raft.host.rebuild.ReplacementService;
import io.bowline.raft.host.rebuild.ReplicaReplacer;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.HostReplacement;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.storage.common.LostReplica;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Tracks this host's missing replicas of placed groups, and gets the lost ones replaced.
///
/// A replica counts as missing only after a leader has reported it, so a destroyed or leaderless
/// group causes no work. The report names an incarnation, and there are two cases:
///
/// - The host stores that incarnation, but it has not served since this process started. It is
///   missing until it serves, or until soon after the leader stops naming it. A replica that lags
///   or halts later does not count, because overload would otherwise make all hosts unready.
/// - The incarnation is *lost*. It stays missing while the leader is silent, because the group may
///   be leaderless for lack of this very replica. That ends when the replacement commits, the group
///   is destroyed on this host, or no leader has named it for `dropAfter`.
///
/// Owned by [Autopilot].
final class MissingReplicaTracker {
  private static final long NAMED_NANOS = 10_000_000_000L;
  private static final long ATTEMPT_NANOS = 15_000_000_000L;
  private static final int MAX_MISSING_REPLICAS = 100_000;

  private static final class MissingReplica {
    final GroupId group;
    final Incarnation incarnation;
    long namedNanos;

    /// When the latest attempt ended, or when the replica was first reported. Attempts start in
    /// this order.
    long queuedNanos;

    /// Why the latest attempt did not replace the lost replica.
    String problem = "the replacement has not finished";

    MissingReplica(MissedReplica missed, long nowNanos) {
      group = missed.group();
      incarnation = missed.incarnation();
      queuedNanos = nowNanos;
    }
  }

  private final Autopilot host;
  private final ReplicaStore store;
  private final PlacedReplicas placed;
  private final ReplacementService replacements;
  private final long startNanos;
  private final Map<GroupId, MissingReplica> missing = new TreeMap<>();
  private final Map<GroupId, ReplicaReplacer> attempts = new TreeMap<>();

  /// The stored replicas that have served in this process, or that it has created.
  private final Map<GroupId, Incarnation> served = new TreeMap<>();

  MissingReplicaTracker(
      Autopilot host, ReplicaStore store, PlacedReplicas placed, ReplacementService replacements) {
    this.host = host;
    this.store = store;
    this.placed = placed;
    this.replacements = replacements;
    this.startNanos = host.now();
  }

  void onMissed(MissedReplica missed) {
    if (!store.exists() || missing.size() >= MAX_MISSING_REPLICAS) {
      return;
    }
    MissingReplica replica = missing.get(missed.group());
    if (replica == null || !replica.incarnation.equals(missed.incarnation())) {
      replica = new MissingReplica(missed, host.now());
    }
    replica.namedNanos = host.now();
    if (!isResolved(replica)) {
      missing.put(replica.group, replica);
    }
  }

  void tick() {
    served.keySet().retainAll(store.groups());
    for (GroupController replica : host.groups.values()) {
      // A new replica counts as having served, or every create would make readiness flap.
      if (!replica.isRoot && (replica.startedEmpty || replica.isHealthy())) {
        served.put(replica.group, replica.runtime.observer().incarnation());
      }
    }
    missing.values().removeIf(this::isResolved);
    attempts.forEach((group, attempt) -> {
      if (host.isPaused() || !missing.containsKey(group)) {
        attempt.stop();
      }
    });
    startAttempts();
  }

  private boolean isResolved(MissingReplica replica) {
    GroupController open = host.groups.get(replica.group);
    if (store.wasJustDestroyed(replica.group) || (open != null && open.isHealthy())) {
      return true; // a successor is not healthy while its lost predecessor votes
    } else if (isLost(replica) && !mayBeDestroyed(replica)) {
      return !isNamed(replica)
          && host.now() - replica.namedNanos >= host.settings.dropAfter().toNanos();
    }
    return !isNamed(replica) || replica.incarnation.equals(served.get(replica.group));
  }

  private boolean isLost(MissingReplica replica) {
    return !replica.incarnation.equals(store.incarnation(replica.group));
  }

  /// Whether the previous process may have destroyed the replica just before it ended. A restart
  /// forgets which groups are silenced, and their leaders may not have stepped down yet. An emptied
  /// host has destroyed nothing, so its repair does not wait.
  private boolean mayBeDestroyed(MissingReplica replica) {
    return replica.namedNanos - startNanos < ReplicaStore.DESTROY_SILENCE_NANOS
        && store.hasEverDestroyed()
        && store.incarnation(replica.group) == null;
  }

  private boolean isNamed(MissingReplica replica) {
    return host.now() - replica.namedNanos < NAMED_NANOS;
  }

  // ---- replacing lost replicas

  private void startAttempts() {
    if (!mayRepair()) {
      return;
    }
    long now = host.now();
    missing.values().stream()
        .sorted(
            Comparator.comparing((MissingReplica replica) -> !isNamed(replica))
                .thenComparingLong(replica -> replica.queuedNanos - now))
        .filter(replica ->
            !attempts.containsKey(replica.group) && isLost(replica) && !mayBeDestroyed(replica))
        .limit(ReplicaReplacer.MAX_CONCURRENT - attempts.size())
        .toList()
        .forEach(this::startAttempt);
  }

  /// An intact replica looks lost until its directory is open. An application opens its root group
  /// after all its directories, so a host without that group may have more to open. Neither
  /// agreement nor a place in the list is needed, because a rollout that delivers a new list waits
  /// for this host.
  private boolean mayRepair() {
    return store.isResumed() && !host.isPaused() && !host.roots().isEmpty();
  }

  private void startAttempt(MissingReplica replica) {
    if (isNamed(replica) && !host.groups.containsKey(replica.group)) {
      placed.join(replica.group, failure -> replica.problem = failure);
    }
    ReplicaReplacer attempt =
        replacements.replace(
            List.of(new LostReplica(replica.group, replica.incarnation)),
            _ -> true,
            host.addresses(),
            store,
            ATTEMPT_NANOS,
            _ -> {});
    attempts.put(replica.group, attempt);
    var _ = attempt.result().thenAccept(end -> host.execute(() -> onAttemptEnded(replica, end)));
  }

  private void onAttemptEnded(MissingReplica replica, HostReplacement result) {
    attempts.remove(replica.group);
    replica.queuedNanos = host.now();
    if (result.isDone()) {
      missing.remove(replica.group, replica);
    }
    GroupController successor = host.groups.get(replica.group);
    if (successor != null) {
      replica.problem = result.problems().getOrDefault(replica.group, replica.problem);
      if (!replica.equals(missing.get(replica.group))) {
        successor.runtime.guard().failures().clear(Work.REPLACEMENT);
      } else if (successor.runtime.view().leader() != null && mayRepair() && isLost(replica)) {
        startAttempt(replica); // the successor keeps its turn while it receives the data
      }
    }
    startAttempts();
  }

  // ---- for readiness

  boolean hasMissingReplica() {
    return !missing.isEmpty();
  }

  boolean hasLostReplica() {
    return missing.values().stream().anyMatch(this::isLost);
  }

  /// Whether every stored replica of a placed group has served or been removed.
  boolean haveAllServed() {
    Set<GroupId> waiting = new TreeSet<>(store.closedGroups());
    for (GroupController replica : host.groups.values()) {
      if (!replica.isRoot && replica.runtime.removedAt().isEmpty()) {
        waiting.add(replica.group);
      }
    }
    return served.keySet().containsAll(waiting);
  }

  /// Describes the missing replicas for an operator, or returns null if there are none.
  @Nullable String describe() {
    return missing.values().stream()
        .min(Comparator.comparing(replica -> !attempts.containsKey(replica.group)))
        .map(replica ->
            "group "
                + replica.group
                + (missing.size() > 1 ? " (1 of " + missing.size() + ")" : "")
                + " misses this host's replica: "
                + reason(replica))
        .orElse(null);
  }

  private String reason(MissingReplica replica) {
    GroupController open = host.groups.get(replica.group);
    if (isLost(replica)) {
      return "it is lost, and " + (host.isPaused() ? "autopilot is paused" : replica.problem);
    }
    return open == null
        ? Objects.requireNonNullElse(
            store.openError(replica.group), "it has halted, or is not open")
        : Objects.requireNonNullElse(open.runtime.observer().notServingReason(), "it is starting");
  }
}
