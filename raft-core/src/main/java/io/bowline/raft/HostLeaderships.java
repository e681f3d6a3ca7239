package io.bowline.raft;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.multigroup.HostMessage;
import io.bowline.raft.multigroup.LeaderBalanceAgent;
import io.bowline.raft.multigroup.LeaderReport;
import io.bowline.raft.multigroup.OpenGroups;
import io.bowline.raft.multigroup.OpenGroups.Replica;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects the leader balancer to this host's groups: reports the groups that the host leads and
 * starts leadership transfers.
 *
 * <p>Thread-safe. Each group's state is read on that group's Raft stage.
 */
final class HostLeaderships implements LeaderBalanceAgent.Groups {
  /**
   * The last sample of a group. It stays valid while the node remains in the same quiescence
   * period.
   */
  private record Look(Replica node, long rest, long commitIndex, long atNanos, LeaderReport led) {}

  private final NodeId self;
  private final NodeEnvironment environment;
  private final OpenGroups openGroups;
  private volatile Map<GroupId, Look> before = Map.of();

  HostLeaderships(NodeId self, NodeEnvironment environment, OpenGroups openGroups) {
    this.self = self;
    this.environment = environment;
    this.openGroups = openGroups;
  }

  @Override
  public Set<NodeId> hosts() {
    return openGroups.peerHosts();
  }

  @Override
  public void report(Consumer<List<LeaderReport>> receiver) {
    Map<GroupId, Look> next = new TreeMap<>();
    List<Replica> changed = new ArrayList<>();
    long now = environment.nanoTime();
    for (Replica node : openGroups.replicas()) {
      Look last = before.get(node.group());
      if (last != null
          && last.node().equals(node)
          && last.rest() != 0
          && last.rest() == node.runtime().observer().quiescencePeriod()
          && last.led().load() == 0) {
        next.put(node.group(), new Look(node, last.rest(), last.commitIndex(), now, last.led()));
      } else if (self.equals(node.runtime().view().leader())) {
        changed.add(node);
      }
    }
    look(changed.iterator(), next, receiver);
  }

  /**
   * Samples the groups one at a time, so that client requests never queue behind all of the
   * samples.
   */
  private void look(
      Iterator<Replica> left, Map<GroupId, Look> next, Consumer<List<LeaderReport>> receiver) {
    if (!left.hasNext()) {
      before = next;
      receiver.accept(next.values().stream().map(Look::led).toList());
      return;
    }
    Replica node = left.next();
    node.runtime()
        .statusOnRaftStage(
            core -> {
              if (core.role() == NodeRole.LEADER) {
                long now = environment.nanoTime();
                LeaderReport led =
                    new LeaderReport(
                        node.group(),
                        self,
                        core.term(),
                        load(before.get(node.group()), core, now),
                        successors(node, core));
                next.put(
                    node.group(),
                    new Look(
                        node,
                        node.runtime().observer().quiescencePeriod(),
                        core.commitIndex(),
                        now,
                        led));
              }
              look(left, next, receiver);
            });
  }

  private static int load(@Nullable Look last, CoreStatus core, long now) {
    return last == null || last.led().term() != core.term()
        ? 0
        : (int)
            (Math.max(0, core.commitIndex() - last.commitIndex())
                * 1e9
                / Math.max(1, now - last.atNanos()));
  }

  /**
   * Returns the voters that could take over leadership. Voters with a lower priority are excluded,
   * because they would transfer it back (protocol 29).
   */
  private List<NodeId> successors(Replica node, CoreStatus core) {
    Membership members = core.effective();
    Member leader = members.member(self);
    if (leader == null
        || node.runtime().adminRequests().isChangingMembers()
        || members.isJoint()
        || core.membershipIndex() > core.commitIndex()) {
      return List.of();
    }
    List<NodeId> successors = new ArrayList<>();
    for (CoreStatus.Replication peer : core.peers()) {
      Member other = members.member(peer.to());
      if (other != null
          && other.role().votes()
          && other.priority() >= leader.priority()
          && isWell(node, peer)) {
        successors.add(other.id());
      }
    }
    return successors;
  }

  private boolean isWell(Replica node, CoreStatus.Replication peer) {
    CoreStatus.Condition said = peer.condition();
    return said != null
        && !said.full()
        && !said.stateLost()
        && peer.state().equals("replicate")
        && environment.nanoTime() - said.heardNanos() < node.electionTimeoutNanos();
  }

  @Override
  public void handOver(HostMessage.Move move, LongConsumer receiver) {
    Replica node = openGroups.replica(move.group());
    if (node == null) {
      receiver.accept(0);
      return;
    }
    node.runtime()
        .statusOnRaftStage(
            core -> {
              if (core.term() == move.term() && successors(node, core).contains(move.to())) {
                node.runtime()
                    .adminRequests()
                    .transferLeadership(
                        move.to(),
                        outcome ->
                            receiver.accept(
                                outcome instanceof TransferOutcome.Done done ? done.term() : 0));
              } else {
                receiver.accept(0);
              }
            });
  }
}
