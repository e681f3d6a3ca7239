package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;

/// Tests restarting nodes with member lists that differ from their stored membership.
class ChangedMemberListTest {

  @TempDir Path directory;
  private final List<RaftHost> hosts = new ArrayList<>();
  private final CapturedWarnings warnings = new CapturedWarnings(GroupBuilder.class);

  /// Holds a port on which no node listens.
  private final Socket notListening = new Socket();

  @AfterEach
  void stop() throws IOException {
    notListening.close();
    hosts.forEach(RaftHost::close);
    warnings.close();
  }

  /// Opens a host on a free port.
  private RaftHost host(String id) throws RaftException {
    return host(id, "127.0.0.1:0");
  }

  private RaftHost host(String id, String address) throws RaftException {
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of(id))
            .transport(GrpcTransport.builder().plaintext().listen(address).build())
            .open();
    hosts.add(host);
    return host;
  }

  /// Restarts the host on a different port.
  private RaftHost restartOnNewPort(RaftHost before) throws RaftException {
    RaftHost now = host(before.node().value());
    StableLeader.close(List.of(before));
    return now;
  }

  private GroupBuilder<String, Long> group(RaftHost host) {
    return host.group(GroupId.of("moved"), new WordCountStateMachine())
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(RaftConfig.builder().electionTimeout(Duration.ofMillis(500)).build())
        .directory(directory.resolve(host.node().value()));
  }

  private static Member member(RaftHost host) {
    return Member.voter(host.node(), host.address());
  }

  private Member absentMember() throws IOException {
    notListening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    return Member.voter(NodeId.of("n9"), "127.0.0.1:" + notListening.getLocalPort());
  }

  /// Only a leader that has committed an entry of its term answers a read.
  private static boolean hasCommitted(RaftNode<String, Long> node) {
    return node.read("x").join().hasReply();
  }

  @Test
  void nodeWarnsWhenAddressDiffersFromMembership() throws Exception {
    RaftHost before = host("n1");
    String stored = before.address();
    RaftNode<String, Long> node = group(before).bootstrap(Membership.of(member(before)));
    await().until(node::isLeader);
    RaftHost now = restartOnNewPort(before);

    group(now).bootstrapOrResume(Membership.of(member(now)));

    assertThat(warnings.containing("n1 is configured with the address " + now.address(), stored))
        .hasSize(1);
    assertThat(warnings.containing("differs from its stored membership")).isEmpty();
  }

  @Test
  void memberWarnsIfBootstrapStoresOtherAddressesThanItsListGave() throws Exception {
    RaftHost n1 = host("n1");
    RaftHost n2 = host("n2");
    String alias = n1.address().replace("127.0.0.1", "localhost");
    try (var log = new CapturedWarnings(Logger.ROOT_LOGGER_NAME)) {
      List<RaftNode<String, Long>> nodes =
          List.of(
              group(n1).bootstrap(Membership.of(Member.voter(n1.node(), alias), member(n2))),
              group(n2).bootstrap(Membership.of(member(n1), member(n2))));
      await().until(() -> nodes.stream().anyMatch(ChangedMemberListTest::hasCommitted));

      await().until(() -> !log.containing("bootstrap has stored").isEmpty());
      assertThat(log.containing("bootstrap has stored"))
          .singleElement()
          .asString()
          .contains("the address " + alias + " for n1", "gave " + n1.address());
    }
  }

  @Test
  void movedNodesReconnectWithoutChangingStoredMembership() throws Exception {
    RaftHost n1 = host("n1");
    RaftHost n2 = host("n2");
    String stored = n2.address();
    RaftNode<String, Long> founder =
        StableLeader.startAlone(n1, group(n1).config(StableLeader.config().build()));
    group(n2).config(StableLeader.config().build()).join();
    Done added = (Done) founder.admin().add(n2.node(), stored).join();
    RaftHost n1Now = restartOnNewPort(n1);
    RaftHost n2Now = restartOnNewPort(n2);

    RaftNode<String, Long> first =
        group(n1Now).bootstrapOrResume(Membership.of(member(n1Now), member(n2Now), absentMember()));
    RaftNode<String, Long> second = group(n2Now).resume(Membership.of(member(n1Now)));

    await().until(() -> Stream.of(first, second).anyMatch(ChangedMemberListTest::hasCommitted));
    assertThat(first.status().join().membership()).isEqualTo(added.membership());
    assertThat(warnings.containing("list configured for n1"))
        .singleElement()
        .asString()
        .contains(": n2 is at " + stored + ", not " + n2Now.address() + "; n9 is not a member.");
    assertThat(warnings.containing("list configured for n2", "n2 is a member but is not listed"))
        .hasSize(1);
  }

  @Test
  void restartWithDifferentMemberListIsRejectedUntilBootstrapCompletes() throws Exception {
    RaftHost before = host("n1");
    group(before).bootstrap(Membership.of(member(before), absentMember()));
    RaftHost now = restartOnNewPort(before);

    assertThatThrownBy(() -> group(now).bootstrapOrResume(Membership.of(member(now))))
        .isInstanceOf(RaftException.class)
        .hasMessageContaining("was created with the member list [n1 VOTER, n9 VOTER]");
  }

  /// Each member takes the next one's address, so a follower always has the leader's.
  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void membersThatExchangedAddressesServeClientsAndMoveInOneChange(int size) throws Exception {
    for (int i = 0; i < size; i++) {
      host("n" + i);
    }
    List<RaftHost> before = List.copyOf(hosts);
    List<String> addresses = before.stream().map(RaftHost::address).toList();
    StableLeader.start(before, host -> group(host).config(StableLeader.config().build()));
    StableLeader.close(before);
    hosts.clear();
    for (int i = 0; i < size; i++) {
      host("n" + i, addresses.get((i + 1) % size));
    }
    Membership list =
        Membership.of(hosts.stream().map(host -> member(host)).toArray(Member[]::new));
    List<RaftNode<String, Long>> nodes = new ArrayList<>();
    List<MemberChange> moves = new ArrayList<>();
    for (RaftHost host : hosts) {
      nodes.add(group(host).resume(list));
      moves.add(new MemberChange.Move(host.node(), host.address()));
    }
    await().until(() -> nodes.stream().anyMatch(ChangedMemberListTest::hasCommitted));

    for (String address : addresses) {
      try (var client =
          nodes
              .getFirst()
              .clientBuilder()
              .addresses(List.of(address))
              .timeout(Polling.TIMEOUT)
              .open()) {
        assertThat(client.submitAndWait("x")).isInstanceOf(Outcome.Committed.class);
      }
    }
    await()
        .untilAsserted(() ->
            assertThat(nodes)
                .anySatisfy(node ->
                    assertThat(node.admin().forced().change(moves.subList(0, 1)).join())
                        .asString()
                        .contains("members.md#change-an-address")));
    await()
        .untilAsserted(() -> {
          nodes.forEach(node -> node.admin().forced().change(moves).join());
          Membership stored = nodes.getFirst().status().join().membership();
          assertThat(hosts)
              .allMatch(host -> stored.member(host.node()).address().equals(host.address()));
        });
  }
}
