package io.bowline.raft;

import io.bowline.raft.host.HostCallbacks;
import io.bowline.raft.host.ReplicaRequestSender;
import io.bowline.raft.host.autopilot.Autopilot;
import io.bowline.raft.host.autopilot.HostList;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessage.Reply;
import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Creates and destroys replicas of groups, on this host or on any host that shares a group with
/// it. Each target host needs a [HostDirectory], whose [GroupFactory] supplies the state machine.
///
/// A call is retried until it is answered or times out, so it can arrive late and could undo a
/// newer call. A host therefore refuses it as stale if that host has created or destroyed a replica
/// of the group since the call started, or if it has restarted and cannot rule that out. The
/// outcome then has an error message for that host; repeat the call if it is still intended. Calls
/// that start within two seconds of each other may take effect in either order.
///
/// Thread-safe and non-blocking. Futures complete on the callback executor, never exceptionally.
/// The outcome lists the hosts that failed or did not finish within the timeout set by
/// [RaftAdmin#within].
public final class GroupAdmin {
  /// The highest feature level of preview 17.
  private static final int LAST_RELEASE_LEVEL = 4;

  private final ReplicaRequestSender requests;
  private final NodeEnvironment environment;
  private final @Nullable Autopilot autopilot;
  private final long timeoutNanos;

  private GroupAdmin(RaftHost host, Duration within) {
    this.requests = host.services.groupRequests;
    this.environment = host.environment();
    this.autopilot = host.services.autopilot();
    this.timeoutNanos = Math.min(TimeUnit.NANOSECONDS.convert(within), TimeUnit.DAYS.toNanos(365));
  }

  /// Returns the operations of a host, which needs no open group to call itself.
  ///
  /// @param host the host that sends the requests
  /// @param timeout the time limit of each call; values over 365 days count as 365 days
  /// @return a new instance
  public static GroupAdmin of(RaftHost host, Duration timeout) {
    return new GroupAdmin(host, timeout);
  }

  /// Creates a group on the hosts that autopilot chooses. The call first asks every host, because
  /// after a change of the list the group may live on other hosts than the chosen ones. It creates
  /// nothing while a host is silent, has another list, or does not serve the group that
  /// [GroupBuilder#open] opened.
  ///
  /// @param group the group ID
  /// @return the outcome for each host, as for [#create(GroupId, Membership)]
  /// @throws IllegalStateException if the host runs without autopilot
  public CompletableFuture<GroupsOutcome<NodeId>> create(GroupId group) {
    if (autopilot == null) {
      throw new IllegalStateException("the host runs without autopilot: pass the initial members");
    }
    long start = environment.nanoTime();
    HostList list = autopilot.list();
    Set<NodeId> hosts = autopilot.knownHosts();
    Map<NodeId, CompletableFuture<Reply>> found =
        sendToAll(
            hosts,
            requestId -> new HostMessage.FindReplica(requestId, group, list.digest(hosts)),
            start);
    return allOf(found).thenCompose(_ -> createUnlessFound(group, list, found, start));
  }

  private CompletableFuture<GroupsOutcome<NodeId>> createUnlessFound(
      GroupId group, HostList list, Map<NodeId, CompletableFuture<Reply>> found, long start) {
    if (!allSucceeded(found)) {
      return outcome(found);
    }
    Set<NodeId> voters = list.votersOf(group);
    // Prefer a chosen host, because a replica elsewhere may have been removed.
    for (Set<NodeId> hosts : List.of(voters, found.keySet())) {
      for (NodeId host : hosts) {
        Reply reply = Objects.requireNonNull(found.get(host)).join();
        HostMessage.Created replica = reply.created();
        // On a chosen host, a replica without a bootstrap ID is from an interrupted call.
        if (replica != null && (replica.existingId() != null || !voters.contains(host))) {
          return checkCreated(
              group, Map.of(host, CompletableFuture.completedFuture(reply)), start + timeoutNanos);
        }
      }
    }
    Membership initial = list.initialMembers(voters);
    if (list.featureLevel() == 0) {
      // Until the operator has raised the root group, a new group must not end the rollback.
      int rootLevel = Objects.requireNonNull(autopilot).rootFeatureLevel();
      initial = initial.withFeatureLevel(Math.max(LAST_RELEASE_LEVEL, rootLevel));
    }
    return create(group, initial, start);
  }

  /// Creates a group by bootstrapping a replica on each initial member's host. Once every host has
  /// its replica, the call waits until they have completed bootstrap (docs/design/identity.md). It
  /// fails, and names the host, if a replica that is left over from a destroyed group of this name
  /// is in the way. Destroy that replica and repeat the call.
  ///
  /// If the group exists, the call fails with `EXISTS`, and [GroupsOutcome#existing] gives its
  /// bootstrap ID. That group may be the caller's own, if an earlier call did not finish or a
  /// host's answer was lost. Calls that overlap can all succeed, and then share one group.
  ///
  /// @param group an ID that is unused, or whose group was destroyed on all of these hosts
  /// @param initial the initial voters
  /// @return the outcome for each host
  public CompletableFuture<GroupsOutcome<NodeId>> create(GroupId group, Membership initial) {
    return create(group, initial, environment.nanoTime());
  }

  private CompletableFuture<GroupsOutcome<NodeId>> create(
      GroupId group, Membership initial, long start) {
    long deadline = start + timeoutNanos;
    Map<NodeId, CompletableFuture<Reply>> replies =
        sendToAll(
            initial.members().stream().map(Member::id).toList(),
            requestId -> new HostMessage.CreateReplica(requestId, group, initial),
            start);
    replies.replaceAll((host, reply) ->
        reply.thenCompose(first -> retryIfOlder(host, group, initial, first, deadline)));
    return allOf(replies)
        .thenCompose(
            _ -> allSucceeded(replies) ? checkCreated(group, replies, deadline) : outcome(replies));
  }

  /// Checks the replicas, and fails with `EXISTS` if one had completed bootstrap before the
  /// request. The caller decides this from replies that hosts of every release send.
  private CompletableFuture<GroupsOutcome<NodeId>> checkCreated(
      GroupId group, Map<NodeId, CompletableFuture<Reply>> created, long deadline) {
    Map<NodeId, String> problems = new TreeMap<>();
    FoundingId existing = null;
    for (var reply : created.entrySet()) {
      HostMessage.Created replica = reply.getValue().join().created();
      if (replica != null && replica.existingId() != null) {
        existing = replica.existingId();
        problems.put(
            reply.getKey(),
            ("EXISTS: group '%s' exists already, with bootstrap ID %s. If an earlier call of yours"
                    + " did not finish, the group may be your own. Otherwise choose another name")
                .formatted(group, existing));
      }
    }
    GroupsOutcome<NodeId> found =
        new GroupsOutcome<>(Collections.unmodifiableMap(problems), existing);
    return outcome(checkAll(group, created, deadline))
        .thenApply(checked -> checked.isDone() ? found : checked);
  }

  /// Asks a host of preview 17 again, at its own level, because it refuses a higher one. The
  /// initial members then bootstrap at the highest level that they all support.
  private CompletableFuture<Reply> retryIfOlder(
      NodeId host, GroupId group, Membership initial, Reply first, long deadline) {
    if (!first.result().detail().contains("featureLevel=5 is not within 1 to 4")) {
      return CompletableFuture.completedFuture(first);
    }
    Membership lowered = initial.withFeatureLevel(LAST_RELEASE_LEVEL);
    long now = environment.nanoTime();
    return requests.send(
        host, id -> new HostMessage.CreateReplica(id, group, lowered), now, deadline - now);
  }

  private static CompletableFuture<?> allOf(Map<NodeId, CompletableFuture<Reply>> replies) {
    return CompletableFuture.allOf(replies.values().toArray(new CompletableFuture<?>[0]));
  }

  private static boolean allSucceeded(Map<NodeId, CompletableFuture<Reply>> completed) {
    return completed.values().stream().allMatch(reply -> reply.join().result().isDone());
  }

  /// Checks the created replicas. A failure before the deadline ends the other checks, because
  /// bootstrap needs every replica.
  private Map<NodeId, CompletableFuture<Reply>> checkAll(
      GroupId group, Map<NodeId, CompletableFuture<Reply>> created, long deadline) {
    Map<NodeId, CompletableFuture<Reply>> checks = new TreeMap<>();
    created.forEach((host, reply) -> checks.put(host, check(group, host, reply.join(), deadline)));
    for (CompletableFuture<Reply> check : checks.values()) {
      var _ =
          check.thenAccept(reply -> {
            if (!reply.result().isDone() && environment.nanoTime() - deadline < 0) {
              checks.values().forEach(other -> other.complete(new Reply(0, HostResult.DONE)));
            }
          });
    }
    return checks;
  }

  /// Waits until a replica has completed bootstrap. A replica that existed already may come from an
  /// earlier attempt or from a destroyed group, so it must also prove that its group has a leader.
  private CompletableFuture<Reply> check(GroupId group, NodeId host, Reply reply, long deadline) {
    HostMessage.Created created = reply.created();
    return created == null
        ? CompletableFuture.completedFuture(reply)
        : requests.send(
            host,
            requestId ->
                new HostMessage.CheckReplica(requestId, group, created.existingId() != null),
            deadline - environment.nanoTime());
  }

  /// Creates an empty replica that [joins][GroupBuilder#join] a group. Call [RaftAdmin#add]
  /// afterwards to make it a member. A host that lost its disk accepts this request too, but
  /// [RaftHost#replaceLostReplicas] restores all its groups in one call.
  ///
  /// A replica that has joined already is kept. The call then fails if that replica was removed, or
  /// belongs to another group of this name, or finds no leader within the timeout.
  ///
  /// @param group an existing group
  /// @param on the host on which to create the replica
  /// @return the outcome for that host
  public CompletableFuture<GroupsOutcome<NodeId>> join(GroupId group, NodeId on) {
    long deadline = environment.nanoTime() + timeoutNanos;
    CompletableFuture<Reply> created =
        requests.send(
            on, requestId -> new HostMessage.CreateReplica(requestId, group, null), timeoutNanos);
    return outcome(
        Map.of(on, created.thenCompose(reply -> checkJoined(group, on, reply, deadline))));
  }

  private CompletableFuture<Reply> checkJoined(
      GroupId group, NodeId host, Reply reply, long deadline) {
    HostMessage.Created created = reply.created();
    FoundingId theirs = created == null ? null : created.existingId();
    if (theirs == null) {
      return CompletableFuture.completedFuture(reply);
    }
    FoundingId ours = requests.localBootstrapId(group);
    if (ours == null || ours.equals(theirs)) {
      return check(group, host, reply, deadline);
    }
    return CompletableFuture.completedFuture(
        new Reply(
            reply.requestId(),
            HostResult.failed(
                "the host's replica of group '"
                    + group
                    + "' has bootstrap ID "
                    + theirs
                    + ", but the caller's has "
                    + ours
                    + ". Destroy the replica that is left over from a destroyed group, and repeat the"
                    + " request")));
  }

  /// Closes replicas and permanently deletes their data. Use it for all replicas of a group, or for
  /// a replica that was removed from its group. There is no check that the group can do without
  /// them. Each host calls [GroupFactory#destroyed] before it answers.
  ///
  /// @param group the group ID
  /// @param bootstrapId the group's bootstrap ID, from [FoundingStatus#founding] or from an
  ///   outcome; a replica that completed bootstrap with another ID is kept, even if it was renewed
  ///   afterwards
  /// @param on the target hosts; a host that has no such replica reports success
  /// @return the outcome for each host. An error message that starts with `refused` or `stale
  ///   request` means that the host has kept its replica; after any other, it may be gone
  public CompletableFuture<GroupsOutcome<NodeId>> destroy(
      GroupId group, FoundingId bootstrapId, Collection<NodeId> on) {
    return outcome(
        sendToAll(
            on,
            requestId -> new HostMessage.DestroyReplica(requestId, group, bootstrapId),
            environment.nanoTime()));
  }

  /// Permanently deletes a placed group on every host that autopilot knows, which also covers a
  /// replica that is being moved. Repeat the call until it is done: a host that misses it keeps its
  /// replica, and a majority that misses it restores the others after 30 s.
  ///
  /// The call refuses a root group that is open on this host, because no host is ready without it.
  ///
  /// @param group the group ID
  /// @param bootstrapId the group's bootstrap ID
  /// @return the outcome for each host, as for [#destroy(GroupId, FoundingId, Collection)]
  /// @throws IllegalStateException if the host runs without autopilot
  public CompletableFuture<GroupsOutcome<NodeId>> destroy(GroupId group, FoundingId bootstrapId) {
    if (autopilot == null) {
      throw new IllegalStateException("the host runs without autopilot: pass the hosts");
    }
    Set<NodeId> hosts = autopilot.knownHosts();
    if (autopilot.rootGroups().contains(group)) {
      HostResult refusal =
          HostResult.refused(
              "'" + group + "' is a root group, not a placed one. To destroy it, pass the hosts");
      Map<NodeId, CompletableFuture<HostResult>> results = new TreeMap<>();
      hosts.forEach(host -> results.put(host, CompletableFuture.completedFuture(refusal)));
      return GroupsOutcome.of(results, HostCallbacks.executor(environment));
    }
    return destroy(group, bootstrapId, hosts);
  }

  private Map<NodeId, CompletableFuture<Reply>> sendToAll(
      Collection<NodeId> hosts, LongFunction<HostMessage.Request> requestFactory, long start) {
    Map<NodeId, CompletableFuture<Reply>> all = new TreeMap<>();
    hosts.forEach(
        other -> all.put(other, requests.send(other, requestFactory, start, timeoutNanos)));
    return all;
  }

  private CompletableFuture<GroupsOutcome<NodeId>> outcome(
      Map<NodeId, CompletableFuture<Reply>> replies) {
    Map<NodeId, CompletableFuture<HostResult>> results = new TreeMap<>();
    replies.forEach((host, reply) -> results.put(host, reply.thenApply(Reply::result)));
    return GroupsOutcome.of(results, HostCallbacks.executor(environment));
  }
}
