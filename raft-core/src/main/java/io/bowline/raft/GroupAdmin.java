package io.bowline.raft;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.multigroup.HostMessage;
import io.bowline.raft.multigroup.ReplicaRequestSender;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/**
 * Creates and destroys replicas of groups, on this host or on any host that shares a group with it.
 * Each target host needs a {@link HostDirectory}, whose {@link GroupFactory} supplies the state
 * machine.
 *
 * <p>A call is retried until it is answered or times out, so it can arrive late and could undo a
 * newer call. A host therefore refuses it as stale if that host has created or destroyed a replica
 * of the group since the call started, or if it has restarted and cannot rule that out. The outcome
 * then has an error message for that host; repeat the call if it is still intended. Calls that
 * start within two seconds of each other may take effect in either order. If either host runs an
 * older release without the staleness check, calls still work, but stale ones are executed too.
 *
 * <p>Thread-safe and non-blocking. Futures complete on the callback executor, never exceptionally.
 * The outcome lists the hosts that failed or did not finish within the timeout set by {@link
 * RaftAdmin#within}.
 */
public final class GroupAdmin {
  private final ReplicaRequestSender requests;
  private final NodeEnvironment environment;
  private final long timeoutNanos;

  GroupAdmin(ReplicaRequestSender requests, NodeEnvironment environment, Duration within) {
    this.requests = requests;
    this.environment = environment;
    this.timeoutNanos = Math.min(TimeUnit.NANOSECONDS.convert(within), TimeUnit.DAYS.toNanos(365));
  }

  /**
   * Creates a group by bootstrapping a replica on each initial member's host. The group serves
   * requests once all of them have connected and completed bootstrap (docs/design/identity.md).
   *
   * @param group an ID that is unused, or whose group was destroyed on all of these hosts
   * @param initial the initial voters
   * @return the outcome for each host
   */
  public CompletableFuture<GroupsOutcome<NodeId>> create(GroupId group, Membership initial) {
    return sendToAll(
        initial.members().stream().map(Member::id).toList(),
        requestId -> new HostMessage.CreateReplica(requestId, group, initial));
  }

  /**
   * Creates an empty replica that {@linkplain GroupBuilder#join joins} a group. Call {@link
   * RaftAdmin#add} afterwards to make it a member. A host that lost its disk accepts this request
   * too, but {@link RaftHost#replaceLostReplicas} restores all its groups in one call.
   *
   * @param group an existing group
   * @param on the host on which to create the replica
   * @return the outcome for that host
   */
  public CompletableFuture<GroupsOutcome<NodeId>> join(GroupId group, NodeId on) {
    return sendToAll(
        List.of(on), requestId -> new HostMessage.CreateReplica(requestId, group, null));
  }

  /**
   * Closes replicas and permanently deletes their data. Use it for all replicas of a group, or for
   * a replica that was removed from its group. There is no check that the group can do without
   * them. Each host calls {@link GroupFactory#destroyed} before it answers.
   *
   * @param group the group ID
   * @param bootstrapId the group's bootstrap ID, from {@link FoundingStatus#founding} or from an
   *     outcome; a replica that completed bootstrap with another ID is kept
   * @param on the target hosts; a host that has no such replica reports success
   * @return the outcome for each host
   */
  public CompletableFuture<GroupsOutcome<NodeId>> destroy(
      GroupId group, FoundingId bootstrapId, Collection<NodeId> on) {
    return sendToAll(
        on, requestId -> new HostMessage.DestroyReplica(requestId, group, bootstrapId));
  }

  private CompletableFuture<GroupsOutcome<NodeId>> sendToAll(
      Collection<NodeId> hosts, LongFunction<HostMessage.Request> requestFactory) {
    Map<NodeId, CompletableFuture<String>> all = new TreeMap<>();
    hosts.forEach(other -> all.put(other, requests.send(other, requestFactory, timeoutNanos)));
    return GroupsOutcome.of(all, environment.executor(NodeEnvironment.Stage.CALLBACK));
  }
}
