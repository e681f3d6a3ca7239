package io.bowline.raft.host.balance;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.LeaderReport;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.host.common.OpenGroups.Replica;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.TransferOutcome;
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

/// Connects the leader balancer to this host's groups: reports the groups that the host leads and
/// starts leadership transfers.
///
/// Thread-safe. Each group's state is read on that group's Raft stage.
public final class LocalLeadershipReporter implements LeaderBalanceAgent.Groups {
  /// The most recent report on a group that this host leads. While the group stays quiescent, its
  /// state cannot change, so the report is reused instead of being collected again.
  private record Sample(
      Replica node, long quiescencePeriod, long commitIndex, long atNanos, LeaderReport report) {}

  private final NodeId self;
  private final NodeEnvironment environment;
  private final OpenGroups openGroups;
  private final SlowHostDetector slowHosts = new SlowHostDetector();
  private volatile Map<GroupId, Sample> previousSamples = Map.of();

  public LocalLeadershipReporter(NodeId self, NodeEnvironment environment, OpenGroups openGroups) {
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
    Map<GroupId, Sample> next = new TreeMap<>();
    List<Replica> changed = new ArrayList<>();
    long now = environment.nanoTime();
    for (Replica node : openGroups.replicas()) {
      Sample last = previousSamples.get(node.group());
      if (last != null
          && last.node().equals(node)
          && last.quiescencePeriod() != 0
          && last.quiescencePeriod() == node.runtime().observer().quiescencePeriod()
          && last.report().load() == 0) {
        next.put(
            node.group(),
            new Sample(node, last.quiescencePeriod(), last.commitIndex(), now, last.report()));
      } else if (self.equals(node.runtime().view().leader())) {
        changed.add(node);
      }
    }
    sampleNext(changed.iterator(), next, receiver);
  }

  /// Reads the status of the next group for the leadership report, and then continues with the
  /// remaining groups. Reading one at a time keeps client requests from queuing behind a status
  /// task for every group.
  private void sampleNext(
      Iterator<Replica> remaining,
      Map<GroupId, Sample> next,
      Consumer<List<LeaderReport>> receiver) {
    if (!remaining.hasNext()) {
      previousSamples = next;
      Set<NodeId> slow = slowHosts.endRound(environment.nanoTime());
      receiver.accept(
          next.values().stream().map(sample -> withoutSuccessors(sample.report(), slow)).toList());
      return;
    }
    Replica node = remaining.next();
    node.runtime()
        .statusOnRaftStage(core -> {
          if (core.role() == NodeRole.LEADER) {
            long now = environment.nanoTime();
            slowHosts.record(node.group(), core, now);
            LeaderReport report =
                new LeaderReport(
                    node.group(),
                    self,
                    core.term(),
                    commitsPerSecond(previousSamples.get(node.group()), core, now),
                    successors(node, core));
            next.put(
                node.group(),
                new Sample(
                    node,
                    node.runtime().observer().quiescencePeriod(),
                    core.commitIndex(),
                    now,
                    report));
          }
          sampleNext(remaining, next, receiver);
        });
  }

  private static LeaderReport withoutSuccessors(LeaderReport report, Set<NodeId> hosts) {
    List<NodeId> others = report.successors().stream().filter(id -> !hosts.contains(id)).toList();
    return new LeaderReport(report.group(), report.leader(), report.term(), report.load(), others);
  }

  private static int commitsPerSecond(@Nullable Sample last, CoreStatus core, long now) {
    return last == null || last.report().term() != core.term()
        ? 0
        : (int)
            (Math.max(0, core.commitIndex() - last.commitIndex())
                * 1e9
                / Math.max(1, now - last.atNanos()));
  }

  /// Returns the voters that could take over leadership. Voters with a lower priority are excluded,
  /// because they would transfer it back (protocol.md rule 29).
  @SuppressWarnings("MixedMutabilityReturnType") // callers only read the list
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
          && peer.problem() == null) {
        successors.add(other.id());
      }
    }
    return successors;
  }

  @Override
  public void transferLeadership(HostMessage.StartTransfer move, LongConsumer receiver) {
    Replica node = openGroups.replica(move.group());
    if (node == null) {
      receiver.accept(0);
      return;
    }
    node.runtime()
        .statusOnRaftStage(core -> {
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
