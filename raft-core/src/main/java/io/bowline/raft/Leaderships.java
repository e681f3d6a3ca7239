package io.bowline.raft;

import io.bowline.raft.host.Balancing;
import io.bowline.raft.host.HostWord;
import io.bowline.raft.host.Led;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.TransferOutcome;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** The groups that a host leads, as the balancer sees and moves them. */
final class Leaderships implements Balancing.Groups {
  private record Progress(long term, long commitIndex, long atNanos) {}

  private final RaftHost host;
  private Map<GroupId, Progress> before = new ConcurrentHashMap<>();

  Leaderships(RaftHost host) {
    this.host = host;
  }

  @Override
  public Set<NodeId> hosts() {
    return host.nodes.hosts();
  }

  @Override
  public void report(Consumer<Led> receiver) {
    Map<GroupId, Progress> last = before;
    Map<GroupId, Progress> next = new ConcurrentHashMap<>();
    before = next;
    for (RaftNode<?, ?> node : host.groups().values()) {
      if (node.isLeader()) {
        var unused =
            node.status()
                .thenAccept(
                    status -> {
                      Progress now =
                          new Progress(
                              status.term(), status.commitIndex(), host.environment().nanoTime());
                      next.put(node.group(), now);
                      if (status.role() == NodeRole.LEADER) {
                        receiver.accept(
                            new Led(
                                node.group(),
                                host.node(),
                                status.term(),
                                load(last.get(node.group()), now),
                                successors(node, status)));
                      }
                    });
      }
    }
  }

  private static int load(@Nullable Progress last, Progress now) {
    return last == null || last.term() != now.term()
        ? 0
        : (int)
            (Math.max(0, now.commitIndex() - last.commitIndex())
                * 1e9
                / Math.max(1, now.atNanos() - last.atNanos()));
  }

  /** One with a lower priority would yield again (protocol 29). */
  private List<NodeId> successors(RaftNode<?, ?> node, NodeStatus status) {
    Member self = status.membership().member(host.node());
    boolean changes =
        node.runtime().members().isBusy()
            || status.membership().isJoint()
            || status.membershipIndex() > status.commitIndex();
    if (self == null || changes) {
      return List.of();
    }
    return status.members().stream()
        .filter(
            other ->
                other.replication() == MemberStatus.Replication.REPLICATE
                    && other.alive()
                    && other.trouble().isEmpty())
        .map(MemberStatus::member)
        .filter(other -> other.role().votes() && other.priority() >= self.priority())
        .map(Member::id)
        .toList();
  }

  @Override
  public void handOver(HostWord.Move move, LongConsumer receiver) {
    RaftNode<?, ?> node = host.groups.get(move.group());
    if (node == null) {
      receiver.accept(0);
      return;
    }
    var unused =
        node.status()
            .thenAccept(
                status -> {
                  if (status.term() == move.term()
                      && successors(node, status).contains(move.to())) {
                    node.runtime()
                        .leadership()
                        .transfer(
                            move.to(),
                            outcome ->
                                receiver.accept(
                                    outcome instanceof TransferOutcome.Done done
                                        ? done.term()
                                        : 0));
                  } else {
                    receiver.accept(0);
                  }
                });
  }
}
