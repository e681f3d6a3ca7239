package io.bowline.raft.grpc.internal.wire;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.CapturedWarnings;
import io.bowline.raft.grpc.ManualScheduler;
import io.bowline.raft.grpc.TestHost;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.LocalNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class HelloValidatorTest {
  private static final Duration SEVERAL_ATTEMPTS = Duration.ofSeconds(3);

  private final List<TestHost> hosts = new ArrayList<>();
  private final CapturedWarnings warnings = new CapturedWarnings();
  private final ManualScheduler clock = new ManualScheduler();

  private TestHost startWithManualClock(String id) throws IOException {
    TestHost host = TestHost.start(id, clock);
    hosts.add(host);
    return host;
  }

  private TestHost start(String id) throws IOException {
    return start(id, TestHost.CLUSTER, TestHost.MAX_MESSAGE_BYTES);
  }

  private TestHost start(String id, ClusterId cluster, int maxMessageBytes) throws IOException {
    TestHost host = TestHost.start(id, "127.0.0.1:0", cluster, maxMessageBytes);
    hosts.add(host);
    return host;
  }

  @AfterEach
  void stop() {
    hosts.forEach(TestHost::close);
    warnings.close();
  }

  private static Message vote(TestHost from) {
    return new Message.PreVote(from.id, 1, EntryId.ZERO);
  }

  @Test
  void wrongClusterIsRefusedAndLoggedOncePerSide() throws IOException {
    TestHost n1 = startWithManualClock("n1").serve();
    TestHost n2 = start("n2", ClusterId.of("other"), TestHost.MAX_MESSAGE_BYTES).serve();

    n1.setPeers(n2);

    String reason = "n1 belongs to cluster 'test', but n2 belongs to cluster 'other'";
    await().until(() -> warnings.containing("refused a peer", reason).size() == 1);
    await().until(() -> warnings.containing("refused by a peer", reason).size() == 1);
    clock.advanceGradually(SEVERAL_ATTEMPTS);
    assertThat(warnings.containing(reason)).hasSize(2);
    assertThat(n1.send(n2, vote(n1))).isFalse();
    assertThat(n1.connected).isEmpty();
  }

  @Test
  void unexpectedNodeIdIsRefused() throws IOException {
    TestHost n1 = start("n1").serve();
    TestHost n3 = start("n3").serve();

    n1.transport.peers(TestHost.GROUP, Map.of(NodeId.of("n2"), List.of(n3.transport.address())));

    String reason = "expected n2 but reached n3";
    await().until(() -> warnings.containing("refused a peer", reason).size() == 1);
    await().until(() -> warnings.containing("refused by a peer", reason).size() == 1);
    assertThat(
            n1.transport.send(
                TestHost.GROUP,
                new Peer(NodeId.of("n2"), n3.peer(TestHost.GROUP).incarnation()),
                vote(n1)))
        .isFalse();
  }

  @Test
  void connectionToSelfIsRefused() throws IOException {
    TestHost n1 = start("n1").serve();

    n1.transport.peers(TestHost.GROUP, Map.of(NodeId.of("n2"), List.of(n1.transport.address())));

    await().until(() -> !warnings.containing("both sides have node ID n1").isEmpty());
  }

  @Test
  void peerWithDifferentProtocolVersionIsRefused() {
    LocalNode own = new LocalNode(TestHost.CLUSTER, NodeId.of("n1"), 1, 1000);
    LocalNode other = new LocalNode(TestHost.CLUSTER, NodeId.of("n2"), 1, 1000);

    assertThat(
            HelloValidator.refusal(
                own, ConnectionKind.CONTROL, null, new Packet.NodeHello(3, other, 1, 0)))
        .contains("n2 uses protocol 3, but n1 uses 2: run compatible versions");
    assertThat(
            HelloValidator.refusal(
                own, ConnectionKind.CONTROL, null, new Packet.NodeHello(2, other, 2, 0)))
        .contains("connection kind 2");
    assertThat(
            HelloValidator.refusal(
                own, ConnectionKind.CONTROL, null, new Packet.NodeHello(2, other, 1, 0)))
        .isNull();
  }

  @Test
  void nonMemberIsRefusedAndLoggedOncePerSide() throws IOException {
    TestHost n1 = startWithManualClock("n1").serve();
    TestHost n2 = start("n2").serve();
    String reason = "n1 is not a member of main";
    n2.refusalPolicy = _ -> reason;

    n1.setPeers(n2);

    await().until(() -> warnings.containing("refused a peer", reason).size() == 1);
    await().until(() -> warnings.containing("refused by a peer", reason).size() == 1);
    clock.advanceGradually(SEVERAL_ATTEMPTS);
    assertThat(warnings.containing(reason)).hasSize(2);
    assertThat(n1.send(n2, vote(n1))).isFalse();
    assertThat(n1.connected).isEmpty();
  }

  @Test
  void refusedHandshakeIsRetriedUntilAccepted() throws IOException {
    TestHost n1 = startWithManualClock("n1").serve();
    TestHost n2 = start("n2").serve();
    n2.refusalPolicy = _ -> "not yet";
    n1.setPeers(n2);
    await().until(() -> !warnings.containing("refused by a peer", "not yet").isEmpty());

    n2.refusalPolicy = _ -> null;

    clock.advanceUntil(() -> !n1.connected.isEmpty());
    clock.advanceUntil(() -> n1.send(n2, vote(n1)));
  }

  @Test
  void connectingSideCanRefuseHandshake() throws IOException {
    TestHost n1 = start("n1").serve();
    TestHost n2 = start("n2").serve();
    String reason = "start counter 1 is under 5: a restored copy";
    n1.refusalPolicy = directory -> directory.start().counter() < 5 ? reason : null;

    n1.setPeers(n2);

    await().until(() -> warnings.containing("refused a peer", reason).size() == 1);
    await().until(() -> warnings.containing("refused by a peer", reason).size() == 1);
    assertThat(n1.connected).isEmpty();
    // The refused node cannot send replies either.
    assertThat(n2.send(n1, new Message.HeartbeatReply(n2.id, 1, 1, 1, 0, false, 0, false)))
        .isFalse();
  }

  @Test
  void staleCopyOfANodeDoesNotReceiveRepliesMeantForTheRealNode() throws IOException {
    TestHost n2 = start("n2").serve();
    n2.refusalPolicy = directory -> directory.start().counter() < 5 ? "a restored copy" : null;
    TestHost real = start("n1");
    real.serve(TestHost.GROUP, 5);
    real.setPeers(n2);
    await().until(() -> real.send(n2, vote(real)));
    TestHost copy = start("n1");
    copy.serve(TestHost.GROUP, 4);

    copy.setPeers(n2);

    await().until(() -> !warnings.containing("refused by a peer", "a restored copy").isEmpty());
    assertThat(n2.send(real, new Message.PreVoteReply(n2.id, 1, true))).isTrue();
    await().until(() -> real.messages().size() == 1);
    assertThat(copy.received).isEmpty();
    assertThat(copy.send(n2, vote(copy))).isFalse();
  }

  @Test
  void handshakeCompletesWhenGroupOpensLater() throws IOException {
    TestHost n1 = start("n1").serve();
    TestHost n2 = start("n2");
    n1.setPeers(n2);
    TestHost n3 = start("n3").serve();
    n1.setPeers(n2, n3);
    await().until(() -> n1.connected.size() == 1);
    assertThat(n1.send(n2, vote(n1))).isFalse();

    n2.serve();

    await().until(() -> n1.send(n2, vote(n1)));
    await().until(() -> n2.messages().size() == 1);
    assertThat(warnings.containing("refused")).isEmpty();
  }

  /// Opens a group on n2 just as n1 starts that group's handshake. n2 may then send both a "group
  /// not served" refusal and a handshake reply, in either order. The handshake must eventually
  /// complete in both cases.
  @Test
  @Tag("slow")
  void handshakeCompletesWhenGroupOpensConcurrently() throws IOException {
    TestHost n1 = start("n1");
    TestHost n2 = start("n2");
    GroupId other = GroupId.of("keeps-the-connections");
    n2.serve(other, 1);
    n1.serve(other, 1);
    n1.transport.peers(other, Map.of(n2.id, List.of(n2.transport.address())));
    await().until(() -> n1.connected.size() == 1);
    for (int round = 2; round < 200; round++) {
      int start = round;
      CompletableFuture<Void> opening = new CompletableFuture<>();
      n2.transport.closeGroup(TestHost.GROUP);
      n1.transport.closeGroup(TestHost.GROUP);
      Thread opener = new Thread(() -> openAfterDelay(n2, start, opening), "opener");
      opener.start();
      n1.serve(TestHost.GROUP, round);
      n1.setPeers(n2);

      await()
          .alias("round " + round)
          .pollInterval(Duration.ofMillis(2))
          .until(() ->
              n1.connected.stream().anyMatch(c -> c.replicaState().start().counter() == start)
                  && n1.send(n2, vote(n1)));
      opening.join();
    }
  }

  /// Opens the group slightly later in each round, to cover different timings of the race.
  private static void openAfterDelay(TestHost host, int round, CompletableFuture<Void> opened) {
    long until = System.nanoTime() + round * 5_000L;
    while (System.nanoTime() < until) {
      Thread.onSpinWait();
    }
    host.serve(TestHost.GROUP, round);
    opened.complete(null);
  }

  @Test
  void groupsShareConnectionsWithoutReceivingEachOthersMessages() throws IOException {
    GroupId second = GroupId.of("second");
    TestHost n1 = start("n1").serve();
    TestHost n2 = start("n2");
    n2.serve(second, 3);
    n2.serve();
    n1.serve(second, 2);
    n1.setPeers(n2);
    n1.transport.peers(second, Map.of(n2.id, List.of(n2.transport.address())));
    await().until(() -> n1.connected.size() == 2);

    await().until(() -> n1.transport.send(second, n2.peer(second), vote(n1)));

    await().until(() -> n2.received.size() == 1);
    assertThat(n2.received.element().group()).isEqualTo(second);
    assertThat(n2.received.element().from()).isEqualTo(n1.peer(second));
  }

  @Test
  void closedGroupDisconnectsAndReconnectsWhenReopened() throws IOException {
    TestHost n1 = start("n1").serve();
    TestHost n2 = start("n2").serve();
    n1.setPeers(n2);
    await().until(() -> n1.connected.size() == 1);
    await().until(() -> n1.send(n2, vote(n1)));

    n2.transport.closeGroup(TestHost.GROUP);
    await().until(() -> !n1.send(n2, vote(n1)));
    n2.serve(TestHost.GROUP, 2);

    await().until(() -> n1.connected.size() == 2);
    assertThat(n1.connected)
        .extracting(c -> c.replicaState().start().counter())
        .containsExactly(1L, 2L);
    await().until(() -> n1.send(n2, vote(n1)));
  }

  @Test
  void inconsistentMessageClosesStreamAndIsLoggedOnBothSides() throws IOException {
    TestHost n1 = start("n1").serve();
    TestHost n2 = start("n2").serve();
    n1.setPeers(n2);
    await().until(() -> n1.send(n2, vote(n1)));
    await().until(() -> n2.received.size() == 1);

    n1.send(n2, new Message.PreVote(n1.id, 3, new EntryId(5, 4)));

    await()
        .until(() ->
            !warnings
                .containing("invalid message from a peer", "a later term than the message")
                .isEmpty());
    await()
        .until(() -> !warnings.containing("peer gone", "a later term than the message").isEmpty());
    assertThat(n2.received).hasSize(1);
    await().until(() -> n1.send(n2, vote(n1)));
  }
}
