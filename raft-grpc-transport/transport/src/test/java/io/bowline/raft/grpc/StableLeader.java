package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// Starts groups that keep their leader when the machine is busy or pauses for a few seconds.
///
/// Every node gets a long election timeout. To avoid waiting for it, one node bootstraps the group
/// alone, because a sole voter elects itself at once. That node then adds the others. A leadership
/// transfer needs no timeout either, so a leader that closes gets a successor at once.
final class StableLeader {
  static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(10);

  private StableLeader() {}

  /// Returns long timeouts. A sole voter needs them too: it steps down if a write stalls.
  static RaftConfig.Builder config() {
    return RaftConfig.builder().electionTimeout(ELECTION_TIMEOUT).proposalTimeout(Polling.TIMEOUT);
  }

  /// Starts a group with a voter on each host, and returns the nodes in the order of the hosts. The
  /// last one leads. Close the hosts with [#close].
  ///
  /// @param group returns a host's builder, whose configuration comes from [#config]
  static <C, R> List<RaftNode<C, R>> start(
      List<RaftHost> hosts, Function<RaftHost, GroupBuilder<C, R>> group) throws RaftException {
    RaftHost last = hosts.getLast();
    List<RaftHost> others = hosts.subList(0, hosts.size() - 1);
    List<RaftNode<C, R>> nodes = new ArrayList<>();
    for (RaftHost host : others) {
      nodes.add(group.apply(host).join());
    }
    RaftNode<C, R> leader = startAlone(last, group.apply(last));
    nodes.add(leader);
    for (RaftHost host : others) {
      assertThat(leader.admin().add(host.node(), host.address()).join())
          .isInstanceOf(MembershipOutcome.Done.class);
    }
    // A follower learns from a later message that its promotion is committed.
    long committed = leader.status().join().commitIndex();
    await().until(() -> nodes.stream().allMatch(n -> n.status().join().lastApplied() >= committed));
    return nodes;
  }

  /// Bootstraps a group of one voter, and waits until that voter accepts every kind of request.
  static <C, R> RaftNode<C, R> startAlone(RaftHost host, GroupBuilder<C, R> group)
      throws RaftException {
    RaftNode<C, R> node = group.bootstrap(Membership.of(Member.voter(host.node(), host.address())));
    await().until(() -> node.isLeader() && node.status().join().commitIndex() > 0);
    return node;
  }

  /// Closes the hosts without a leadership transfer. A leader could choose a successor that has
  /// just closed, and would then wait for it for seconds.
  static void close(List<RaftHost> hosts) {
    for (RaftHost host : hosts) {
      host.groups().values().forEach(node -> node.close(Duration.ZERO));
    }
    hosts.forEach(RaftHost::close);
  }
}
