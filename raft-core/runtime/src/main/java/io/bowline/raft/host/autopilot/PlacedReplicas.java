package io.bowline.raft.host.autopilot;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.host.rebuild.MembershipPoll;
import io.bowline.raft.host.rebuild.ReplacementService;
import io.bowline.raft.host.rebuild.ReplicaReplacer;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Creates and destroys this host's replicas of placed groups.
///
/// - It creates an empty replica when a leader invites this host, and when [MissingReplicaTracker]
///   needs the successor of a lost replica.
/// - It destroys a replica when a leader proves that the replica was removed. It also destroys a
///   replica that it created itself and that never joined, because that one holds no data.
/// - It repeats either action if a failure, such as a full disk, leaves the replica stored but
///   closed. Nothing else would notice that replica before the next restart.
/// - It retries the failed open of any other stored replica, with or without a leader.
///
/// Owned by [Autopilot].
final class PlacedReplicas implements ReplacementService.Placement {
  private static final GuardedLogger LOG = GuardedLogger.of(PlacedReplicas.class);
  private static final long POLL_NANOS = 10_000_000_000L;
  private static final int MAX_POLLS = 8;

  /// A replica that this process has created, and that does not serve yet.
  private record Incoming(Incarnation incarnation, long createdNanos) {}

  /// A failed action on the replica with this incarnation.
  private record Retry(Incarnation incarnation, long failedNanos, Runnable action) {}

  private final Autopilot host;
  private final ReplacementService replacements;
  private final ReplicaStore store;
  private final Map<GroupId, Incoming> incoming = new TreeMap<>();
  private final Set<GroupId> beingCreated = new TreeSet<>();
  private final Set<GroupId> rebuilt = new ConcurrentSkipListSet<>();
  private final Map<GroupId, Retry> retries = new TreeMap<>();
  private final Map<GroupId, MembershipPoll> polls = new TreeMap<>();

  /// Since when each replica has known no leader, or when its last poll began.
  private final Map<GroupId, Long> leaderlessSinceNanos = new TreeMap<>();

  PlacedReplicas(Autopilot host, ReplacementService replacements, ReplicaStore store) {
    this.host = host;
    this.replacements = replacements;
    this.store = store;
  }

  @Override
  public boolean isPlaced(GroupId group) {
    GroupController open = host.groups.get(group);
    return open != null && !open.isRoot;
  }

  @Override
  public boolean isOpeningGroups() {
    return store.isOpening();
  }

  @Override
  public void onRebuilt(Set<GroupId> groups) {
    rebuilt.addAll(groups);
  }

  @Override
  public boolean awaitsSuccessor(GroupId group) {
    return rebuilt.contains(group);
  }

  boolean isIncoming(GroupId group) {
    return incoming.containsKey(group);
  }

  boolean acceptsReplicas() {
    return store.isResumed()
        && incoming.size() + beingCreated.size() < ReplicaReplacer.MAX_CONCURRENT;
  }

  void onInvitation(GroupId group) {
    if (acceptsReplicas()
        && host.list().votersOf(group).contains(host.self)
        && store.incarnation(group) == null) {
      join(group, _ -> {});
    }
  }

  /// Creates an empty replica, or opens the one that an earlier attempt has stored.
  void join(GroupId group, Consumer<String> onFailure) {
    join(group, store.incarnation(group) == null, onFailure);
  }

  private void join(GroupId group, boolean isNew, Consumer<String> onFailure) {
    if (!host.isPaused() && beingCreated.add(group)) {
      var _ =
          store
              .joinUnlessDestroyed(group, host.now() - ReplicaStore.DESTROY_SILENCE_NANOS)
              .thenAccept(result -> host.execute(() -> onCreated(group, isNew, result, onFailure)));
    }
  }

  private void onCreated(
      GroupId group, boolean isNew, HostResult result, Consumer<String> onFailure) {
    beingCreated.remove(group);
    Incarnation created = store.incarnation(group);
    report("create", group, result);
    if (!result.isDone()) {
      onFailure.accept("its successor did not open: " + result.text());
    }
    if (isNew && result.isDone() && created != null) {
      incoming.put(group, new Incoming(created, host.now()));
      host.sendReports();
    } else if (isNew && created != null) {
      retries.put(group, new Retry(created, host.now(), () -> join(group, true, onFailure)));
    }
  }

  /// Answers a host that is about to create a group.
  HostMessage find(HostMessage.FindReplica request) {
    GroupId group = request.group();
    if (!store.isResumed()) {
      return new HostMessage.InProgress(request.requestId(), "the host has not called resumeAll");
    } else if (!host.hasHealthyRoot()) {
      // Only the root group knows the unlisted hosts, which may hold the group.
      return new HostMessage.InProgress(
          request.requestId(), "the host's root group does not serve");
    } else if (request.digest() != host.list().digest(host.knownHosts())) {
      return new HostMessage.InProgress(
          request.requestId(), "the host knows other hosts than the caller did");
    }
    if (!host.list().votersOf(group).contains(host.self)) {
      // A delayed call that used an older list could otherwise form a second group here.
      store.refuseEarlierRequests(group);
    }
    GroupController open = host.groups.get(group);
    HostMessage.Created found =
        new HostMessage.Created(open == null ? null : open.runtime.bootstrapId());
    return new HostMessage.Reply(
        request.requestId(), HostResult.DONE, store.incarnation(group) == null ? null : found);
  }

  void tick() {
    if (!store.isResumed()) {
      return;
    }
    if (!store.isOpening()) {
      adoptRebuiltReplicas();
    }
    incoming.entrySet().removeIf(one -> hasArrivedOrIsAbandoned(one.getKey(), one.getValue()));
    polls.entrySet().removeIf(one -> checkPoll(one.getKey(), one.getValue()));
    startPolls();
    retries.entrySet().removeIf(one -> retryIfDue(one.getKey(), one.getValue()));
    if (!host.isPaused()) {
      store.retryFailedOpens(group -> !retries.containsKey(group) && !beingCreated.contains(group));
    }
  }

  private void adoptRebuiltReplicas() {
    for (GroupId group : List.copyOf(rebuilt)) {
      // A group that moved away before or during the rebuild has left an empty successor here.
      Incarnation successor = store.incarnation(group);
      if (successor != null
          && isPlaced(group)
          && !host.list().votersOf(group).contains(host.self)) {
        long abandoned = host.now() - host.settings.dropAfter().toNanos();
        incoming.put(group, new Incoming(successor, abandoned));
      }
      rebuilt.remove(group);
    }
  }

  /// Returns whether the retry is over. A replica that is open again follows the usual rules.
  private boolean retryIfDue(GroupId group, Retry retry) {
    if (host.isPaused() || host.now() - retry.failedNanos() < POLL_NANOS) {
      return false;
    }
    if (!host.groups.containsKey(group) && retry.incarnation().equals(store.incarnation(group))) {
      retry.action().run();
    }
    return true;
  }

  private boolean hasArrivedOrIsAbandoned(GroupId group, Incoming replica) {
    GroupController open = host.groups.get(group);
    if (open == null || open.runtime.removedAt().isPresent()) {
      return true;
    } else if (open.runtime.bootstrapId() != null) {
      return open.isHealthy();
    }
    boolean isAbandoned =
        host.now() - replica.createdNanos() >= host.settings.dropAfter().toNanos()
            && !host.isPaused();
    if (isAbandoned) {
      destroy(group, null, replica.incarnation());
    }
    return isAbandoned;
  }

  /// Asks the leaders about replicas that may have been removed. A replica that was down during its
  /// removal may know no current member, so every replica that stays without a leader asks in turn.
  private void startPolls() {
    long now = host.now();
    leaderlessSinceNanos.keySet().retainAll(host.groups.keySet());
    for (GroupController replica : host.groups.values()) {
      if (replica.isRoot || replica.runtime.bootstrapId() == null || hasLeader(replica)) {
        leaderlessSinceNanos.remove(replica.group);
      } else {
        boolean isRemoved = replica.runtime.removedAt().isPresent();
        leaderlessSinceNanos.putIfAbsent(replica.group, isRemoved ? now - POLL_NANOS : now);
      }
    }
    List<GroupId> due =
        leaderlessSinceNanos.entrySet().stream()
            .filter(one -> now - one.getValue() >= POLL_NANOS && !polls.containsKey(one.getKey()))
            .sorted(Comparator.comparingLong(one -> one.getValue() - now))
            .limit(MAX_POLLS - polls.size())
            .map(Map.Entry::getKey)
            .toList();
    for (GroupId group : due) {
      leaderlessSinceNanos.put(group, now);
      MembershipPoll poll = replacements.askLeaders(group, () -> host.now() - now >= POLL_NANOS);
      host.addresses().forEach(poll::addPeer);
      polls.put(group, poll);
    }
  }

  private static boolean hasLeader(GroupController replica) {
    return replica.runtime.view().leader() != null && replica.runtime.removedAt().isEmpty();
  }

  /// Destroys the replica if the poll proves its removal. Returns whether the poll has ended.
  private boolean checkPoll(GroupId group, MembershipPoll poll) {
    GroupController replica = host.groups.get(group);
    FoundingId bootstrapId = replica == null ? null : replica.runtime.bootstrapId();
    if (replica == null || bootstrapId == null || hasLeader(replica) || host.isPaused()) {
      poll.stop();
    } else if (replica.runtime.isOutvoted()) {
      poll.stop(); // it may hold the only right state
    } else if (poll.provesRemoval(group, bootstrapId, replica.runtime.observer().incarnation())) {
      destroy(group, bootstrapId, replica.runtime.observer().incarnation());
      poll.stop();
    }
    return poll.isStopped();
  }

  private void destroy(GroupId group, @Nullable FoundingId bootstrapId, Incarnation incarnation) {
    var _ =
        store
            .destroy(group, bootstrapId, incarnation)
            .thenAccept(
                result -> host.execute(() -> onDestroyed(group, bootstrapId, incarnation, result)));
  }

  private void onDestroyed(
      GroupId group, @Nullable FoundingId bootstrapId, Incarnation incarnation, HostResult result) {
    report("destroy", group, result);
    if (!result.isDone()) {
      retries.put(
          group,
          new Retry(incarnation, host.now(), () -> destroy(group, bootstrapId, incarnation)));
    }
  }

  /// Counts the action in a root group, because the replica itself may not exist.
  private void report(String action, GroupId group, HostResult result) {
    GuardedLogger log = LOG.withContext(host.self, group);
    if (result.isDone()) {
      log.info("autopilot has finished: " + action + " this host's replica");
      host.roots().stream()
          .limit(1)
          .forEach(root -> root.runtime.metrics().countAutopilotActions(action, 1));
    } else {
      log.warn(null, "autopilot cannot " + action + " this host's replica: " + result.text());
    }
  }
}
