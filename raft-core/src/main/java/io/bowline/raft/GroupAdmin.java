package io.bowline.raft;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.multigroup.HostMessage;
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
 * Makes and destroys the members of groups on named hosts: this one, and those with which it shares
 * any group. Each needs a {@link HostDirectory}, whose factory says what the group replicates.
 *
 * <p>A call is retried until it is answered or times out. A host refuses it as stale if that host
 * has created or destroyed a replica of the group since the call started, or if it has restarted
 * and cannot rule that out. The outcome then has a problem for that host; repeat the call if it is
 * still intended. Calls that start within two seconds of each other may take effect in either
 * order. The check needs a release that supports it on both hosts. With an older host on either
 * side, calls still work but a late one is obeyed.
 *
 * <p>Safe from any thread; no method blocks. Each future completes once and never exceptionally, on
 * the callback executor, with the hosts that have not done it in the time of {@link
 * RaftAdmin#within}.
 */
public final class GroupAdmin {
  private final RaftHost host;
  private final long withinNanos;

  GroupAdmin(RaftHost host, Duration within) {
    this.host = host;
    this.withinNanos = Math.min(TimeUnit.NANOSECONDS.convert(within), TimeUnit.DAYS.toNanos(365));
  }

  /**
   * Has each initial member bootstrapped; the group serves when all have met
   * (docs/design/identity.md).
   *
   * @param group an id that is free, or whose group was destroyed on all of them
   * @param initial its voters
   * @return what became of it on each
   */
  public CompletableFuture<GroupsOutcome<NodeId>> create(GroupId group, Membership initial) {
    return ask(
        initial.members().stream().map(Member::id).toList(),
        errand -> new HostMessage.Make(errand, group, initial));
  }

  /**
   * Has a node {@linkplain GroupBuilder#join join}, so that {@link RaftAdmin#add} finds it.
   *
   * @param group that exists
   * @param on the host that is to get a member
   * @return what became of it
   */
  public CompletableFuture<GroupsOutcome<NodeId>> join(GroupId group, NodeId on) {
    return ask(List.of(on), errand -> new HostMessage.Make(errand, group, null));
  }

  /**
   * Closes members and removes all that they have, for good: all of a group, or one that was
   * removed from it. Nothing asks whether the group still needs them. Each host calls {@link
   * GroupFactory#destroyed} before it answers.
   *
   * @param group its id
   * @param founding as {@link FoundingStatus#founding} or an outcome has it: a member that is
   *     complete under another one stays
   * @param on the hosts; one that has no such member is done
   * @return what became of it on each
   */
  public CompletableFuture<GroupsOutcome<NodeId>> destroy(
      GroupId group, FoundingId founding, Collection<NodeId> on) {
    return ask(on, errand -> new HostMessage.Destroy(errand, group, founding));
  }

  private CompletableFuture<GroupsOutcome<NodeId>> ask(
      Collection<NodeId> hosts, LongFunction<HostMessage.Request> word) {
    Map<NodeId, CompletableFuture<String>> all = new TreeMap<>();
    hosts.forEach(other -> all.put(other, host.commons.errands.ask(other, word, withinNanos)));
    return GroupsOutcome.of(all, host.environment().executor(NodeEnvironment.Stage.CALLBACK));
  }
}
