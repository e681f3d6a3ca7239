package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.client.ClientTransportProvider;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.watch.WatchProtocol;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Conformance tests for a transport implementation. Extend this class and implement `create`.
///
/// ```java
/// class MyTransportTest extends TransportConformance {
///   @Override
///   protected Transport create(@Nullable String address) {
///     return new MyTransport(address == null ? "127.0.0.1:0" : address);
///   }
/// }
/// ```
///
/// The tests send every kind of Raft message, handshake message, client request, reply and refusal,
/// and compare every field. A transport may omit only `SnapshotReply.window` and
/// `HeartbeatReply.declinesLeadership`. Run the tests after each upgrade, because a release may add
/// a kind or a field. The client tests are skipped unless the transport implements
/// [ClientTransportProvider].
///
/// The transport interface permits lost, delayed and duplicated messages. These tests are stricter:
/// they tolerate such faults only when a connection breaks or a queue is full, and require the
/// transport to report the drops that it knows about. They simulate slow peers and broken
/// connections with a [Cable] proxy.
///
/// One test runs three real hosts on the transport for about 30 seconds, with faults in a random
/// order. If it fails, repeat that order with the system property `bowline.seed`. That test has the
/// tag `slow`, as do those that wait for a dial to time out, for an absent peer, or for a stalled
/// peer to count as silent. The tests need a heap of 768 MiB.
public abstract class TransportConformance extends TransportClusterContract {
  private static final int CHUNK_BYTES = 16 << 10;
  private static final int LARGE_REPLIES = 96;
  private static final int MAX_UNANSWERED_REQUESTS = 1 << 16;
  private static final int STALL_AFTER_BYTES = 256 << 10;
  private static final Duration MAX_ANSWER_AGE = Duration.ofMinutes(1);

  /// Creates the test instance; JUnit calls this once per test.
  protected TransportConformance() {}

  @Test
  final void clusterMismatchIsRejectedAndLoggedOnBothSides() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 =
        start(null, "n2", ClusterId.of("elsewhere"), TransportTestHost.MAX_MESSAGE_BYTES)
            .openGroup();

    n1.setPeers(n2);
    n2.setPeers();

    assertNotConnected(n1, n2);
    awaitRejectionLoggedOnBothSides("n1", "n2", "conformance", "elsewhere");
    assertNotConnected(n1, n2);
  }

  private void assertNotConnected(TransportTestHost n1, TransportTestHost n2) {
    assertFalse(
        await(() -> n1.send(n2, n1.heartbeat(1)) || !n1.connected().isEmpty(), aWhile()),
        "a rejected peer is connected");
    assertEquals(List.of(), n2.received());
  }

  @Test
  final void rejectedPeerCannotSendUntilHandlerAdmitsIt() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n2.rejectionPolicy = _ -> "not a member of the group";

    n1.setPeers(n2);

    awaitUntil("the handler is called", () -> !n2.events().isEmpty());
    assertNotConnected(n1, n2);
    awaitRejectionLoggedOnBothSides("not a member of the group");
    n2.rejectionPolicy = _ -> null;
    awaitConnected(n1, n2);
  }

  @Test
  final void dialingSideCanRejectHandshake() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n1.rejectionPolicy = _ -> "a restored copy";

    n1.setPeers(n2);

    awaitUntil("the handler is called", () -> !n1.events().isEmpty());
    assertNotConnected(n1, n2);
    awaitRejectionLoggedOnBothSides("a restored copy");
  }

  @Test
  final void peerWithUnexpectedNodeIdIsRejected() throws IOException {
    assumeReal();
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n3 = start("n3").openGroup();
    NodeId n2 = NodeId.of("n2");

    n1.transport.peers(TransportTestHost.GROUP, Map.of(n2, List.of(n3.transport.address())));

    assertFalse(
        await(
            () ->
                n1.transport.send(
                    TransportTestHost.GROUP,
                    new Peer(n2, n3.peer(TransportTestHost.GROUP).incarnation()),
                    n1.heartbeat(1)),
            aWhile()),
        "a message for n2 was sent to n3");
    assertEquals(List.of(), n3.received());
    assertEquals(List.of(), n1.connected());
    awaitRejectionLoggedOnBothSides("n2", "n3");
  }

  @Test
  final void messagesAreDeliveredOnlyToTheirGroup() throws IOException {
    GroupId second = GroupId.of("second");
    GroupId third = GroupId.of("third");
    TransportTestHost n1 = start("n1").openGroup().openGroup(second, 2).openGroup(third, 3);
    TransportTestHost n2 = start("n2").openGroup().openGroup(second, 5);
    TransportTestHost n3 = start("n3").openGroup(third, 6);
    Map<NodeId, List<String>> addresses = Map.of(n2.id, List.of(n2.transport.address()));
    n1.transport.peers(TransportTestHost.GROUP, addresses);
    n1.transport.peers(second, addresses);
    // The last call names other peers, which must not replace those of the other groups.
    n1.transport.peers(third, Map.of(n3.id, List.of(n3.transport.address())));
    awaitUntil(
        "the third group's message arrives",
        () ->
            n1.transport.send(third, n3.peer(third), n1.heartbeat(3)) && n3.rounds().contains(3L));
    awaitConnected(n1, n2);

    awaitUntil(
        "a send in the second group succeeds",
        () -> n1.transport.send(second, n2.peer(second), n1.heartbeat(22)));

    awaitUntil("the second group's message arrives", () -> n2.rounds().contains(22L));
    for (TransportTestHost.Event.Received one : n2.received()) {
      boolean isSecond = one.message() instanceof Message.Heartbeat beat && beat.round() == 22;
      GroupId group = isSecond ? second : TransportTestHost.GROUP;
      assertEquals(group, one.group(), "group of the message");
      assertEquals(n1.peer(group), one.from(), "sender of the message");
    }
    n1.transport.peers(third, addresses);
    assertFalse(
        await(() -> n1.transport.send(third, n2.peer(third), n1.heartbeat(33)), aWhile()),
        "a send succeeded for a group that the peer has not opened");
  }

  @Test
  final void closedGroupReceivesNothingUntilReopened() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n1.setPeers(n2);
    awaitConnected(n1, n2);

    int links = n2.events(TransportTestHost.Event.Admitted.class).size();
    n2.transport.closeGroup(TransportTestHost.GROUP);
    awaitUntil(
        "the group's links are closed",
        () -> n2.events(TransportTestHost.Event.Closed.class).size() == links);
    awaitUntil("sends to the closed group fail", () -> !n1.send(n2, n1.heartbeat(1)));
    int before = n2.received().size();
    assertFalse(
        await(() -> n1.send(n2, n1.heartbeat(2)) || n2.received().size() > before, aWhile()),
        "a closed group still receives messages");
    n2.openGroup(TransportTestHost.GROUP, 2);

    awaitUntil("n1 connects to the reopened group", () -> lastConnected(n1, n2));
    awaitUntil(
        "a heartbeat reaches the reopened group",
        () -> n1.send(n2, n1.heartbeat(3)) && n2.rounds().contains(3L));
  }

  private static boolean lastConnected(TransportTestHost host, TransportTestHost other) {
    List<Peer> all = host.connected();
    return !all.isEmpty() && all.getLast().equals(other.peer(TransportTestHost.GROUP));
  }

  @Test
  final void reconnectsAfterPeerRestart() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost before = start("n2").openGroup();
    n1.setPeers(before);
    awaitConnected(n1, before);
    String address = before.transport.address();
    before.close();
    awaitUntil("sends to the stopped peer fail", () -> !n1.send(before, n1.heartbeat(1)));

    TransportTestHost after =
        start(address, "n2", TransportTestHost.CLUSTER, TransportTestHost.MAX_MESSAGE_BYTES);
    after.openGroup(TransportTestHost.GROUP, 2);

    awaitUntil("n1 connects to the restarted peer", () -> lastConnected(n1, after));
    awaitUntil(
        "a heartbeat reaches the restarted peer",
        () -> n1.send(after, n1.heartbeat(2)) && after.rounds().contains(2L));
  }

  @Test
  final void handlerIsNotCalledAfterClose() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n1.setPeers(n2);
    awaitConnected(n1, n2);
    for (long i = 1; i <= 500; i++) {
      boolean sent = n1.send(n2, n1.heartbeat(i)) && n1.send(n2, append(n1, EntryBatch.EMPTY));
      assertTrue(sent || i > 1, "the first send on an open connection failed");
    }

    n2.close();

    awaitUntil("sends to the closed peer fail", () -> !n1.send(n2, n1.heartbeat(1)));
    assertFalse(
        await(() -> n2.eventsAfterClose() > 0, aWhile()),
        "the handler was called after close() returned");
    assertFalse(
        n2.send(n1, TransportSamples.heartbeatReply(n2.id, 1, 1, 1)),
        "a send succeeded after close()");
    n2.close();
  }

  @Test
  final void reconnectsAfterConnectionBreaks() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    Cable cable = connectThroughProxy(n1, n2);
    awaitConnected(n1, n2);

    cable.cut();

    awaitUntil("the replication stream reconnects", () -> n1.connected().size() >= 2);
    awaitUntil(
        "a heartbeat arrives after reconnecting",
        () -> n1.send(n2, n1.heartbeat(3)) && n2.rounds().contains(3L));
  }

  @Test
  final void stalledEntriesDoNotBlockHeartbeats() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    Cable cable = connectThroughProxy(n1, n2);
    awaitConnected(n1, n2);
    cable.holdAfter(STALL_AFTER_BYTES);

    assertTrue(n1.send(n2, append(n1, TestEntries.commands(1, 1, 1, 900_000))));

    awaitUntil(
        "a heartbeat overtakes the stalled entries",
        () -> n1.send(n2, n1.heartbeat(7)) && n2.rounds().contains(7L));
    cable.holdAfter(Long.MAX_VALUE);
  }

  @Test
  final void queueForSlowPeerIsBoundedAndReportsDrops() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    Cable cable = connectThroughProxy(n1, n2);
    awaitConnected(n1, n2);
    cable.holdAfter(0);
    List<Long> accepted = new ArrayList<>();

    CompletableFuture<Boolean> filling = new CompletableFuture<>();
    Thread.ofPlatform()
        .daemon()
        .name("conformance-filler")
        .start(() -> filling.complete(fillSendQueue(n1, n2, accepted)));
    assertTrue(await(filling::isDone, patience()), "send() blocked on a slow peer");
    assertTrue(
        filling.join(),
        () -> "more than " + mostBytesThatWait() + " bytes are queued for a slow peer");
    cable.holdAfter(Long.MAX_VALUE);

    awaitUntil(
        "all accepted messages arrive",
        recoveryTimeout(),
        () -> receivedCommitIndexes(n2).size() >= accepted.size());
    assertEquals(accepted, receivedCommitIndexes(n2), "accepted messages must arrive in order");
    awaitUntil(
        "the send queue accepts messages again", () -> n1.send(n2, append(n1, EntryBatch.EMPTY)));
  }

  @Test
  final void fullQueueRecoversAfterStalledStreamBreaks() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    Cable cable = connectThroughProxy(n1, n2);
    awaitConnected(n1, n2);
    cable.holdAfter(0);
    fillQueueAndNetwork(n1, n2);

    cable.cut();
    cable.holdAfter(Long.MAX_VALUE);

    awaitUntil("the replication stream reconnects", () -> n1.connected().size() >= 2);
    awaitEntriesFlow(n1, n2, "after a full stream broke");
  }

  @Test
  @Tag("slow")
  final void stalledPeerDoesNotBlockOthersAndRecoversAfterReset() throws IOException {
    // With only one group, a transport need not track whether a peer answers.
    TransportTestHost n1 = start("n1").openGroup().openGroup(TransportSamples.OTHER_GROUP, 2);
    TransportTestHost n2 = start("n2").openGroup().openGroup(TransportSamples.OTHER_GROUP, 2);
    TransportTestHost n3 = start("n3").openGroup();
    Cable cable = proxyTo(n2);
    List<String> proxied = List.of(cable.address());
    n1.transport.peers(TransportSamples.OTHER_GROUP, Map.of(n2.id, proxied));
    n1.transport.peers(
        TransportTestHost.GROUP, Map.of(n2.id, proxied, n3.id, List.of(n3.transport.address())));
    awaitConnected(n1, n2);
    awaitConnected(n1, n3);
    Message reply = TransportSamples.heartbeatReply(n2.id, 1, 1, 0);
    awaitUntil("n2 answers", () -> n2.send(n1, reply) && n1.messages().contains(reply));

    // Only the stream for entries exceeds this limit, so it stays stalled when the limit returns.
    cable.holdAfter(STALL_AFTER_BYTES);
    fillQueueAndNetwork(n1, n2);
    cable.holdAfter(0);

    awaitEntriesFlow(n1, n3, "while another peer's queue is full");
    awaitUntil(
        "isAnsweredBy() is false for a peer whose connections are all stalled",
        MAX_ANSWER_AGE,
        () -> {
          n1.send(n2, n1.heartbeat(1));
          return !n1.transport.isAnsweredBy(n2.id);
        });

    Peer stalled = n2.peer(TransportTestHost.GROUP);
    int connections = Collections.frequency(n1.connected(), stalled);
    n1.transport.reset(TransportTestHost.GROUP, stalled, "no replies");
    cable.holdAfter(STALL_AFTER_BYTES);
    awaitUntil(
        "reset() has replaced the stalled stream",
        recoveryTimeout(),
        () -> Collections.frequency(n1.connected(), stalled) > connections);
    cable.holdAfter(Long.MAX_VALUE);
    awaitEntriesFlow(n1, n2, "after reset() of a full stream");
  }

  /// Sends an entry that would not fit in the rest of a full queue, and waits for it.
  private void awaitEntriesFlow(TransportTestHost from, TransportTestHost to, String when) {
    Message later = append(from, TestEntries.commands(2, 1, 1, 2 * CHUNK_BYTES));
    awaitUntil("send() accepts entries for " + to.id + " " + when, () -> from.send(to, later));
    awaitUntil(
        "entries reach " + to.id + " " + when,
        () -> to.appends().stream().anyMatch(one -> one.entries().firstIndex() == 2));
  }

  /// Sends on a stalled stream. The queue drains until the network's buffers are full too.
  private void fillQueueAndNetwork(TransportTestHost from, TransportTestHost to) {
    Message chunk = append(from, TestEntries.commands(1, 1, 1, CHUNK_BYTES));
    for (long bytes = 0; await(() -> from.send(to, chunk), aWhile()); bytes += CHUNK_BYTES) {
      assumeTrue(bytes < mostBytesThatWait(), "the send queue never fills");
    }
  }

  @Test
  final void handshakeMessageIsNotDroppedByFullQueue() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    Cable cable = connectThroughProxy(n1, n2);
    awaitConnected(n1, n2);
    cable.holdAfter(0);
    fillQueueAndNetwork(n1, n2);
    n2.runsHandshakes = false;
    HandshakeMessage hello =
        new HandshakeMessage.Hello(
            TransportTestHost.GROUP, 99, TransportTestHost.replicaState(n1.id, 1), false);

    n1.events(TransportTestHost.Event.Opened.class).stream()
        .filter(one -> one.link().isForEntries())
        .forEach(one -> one.link().sendHandshake(hello));
    cable.holdAfter(Long.MAX_VALUE);

    awaitUntil(
        "the handshake message arrives, or its stream closes",
        () ->
            !n1.events(TransportTestHost.Event.Closed.class).isEmpty()
                || n2.events(TransportTestHost.Event.HandshakeReceived.class).stream()
                    .anyMatch(one -> one.message().equals(hello)));
  }

  @Test
  final void repliesToSlowClientAreNotDropped() throws IOException {
    TransportTestHost host = startClientHost();
    Cable cable = proxyTo(host);
    TransportTestClient client = new TransportTestClient(host, cable.address());
    awaitUntil("the client connects", () -> client.send(LARGE_REPLIES));
    awaitUntil("its requests arrive", client::isAllDelivered);
    cable.holdAfter(0);

    Payload large = Payload.of(new byte[512 << 10]);
    for (ClientRequest request : client.requests()) {
      client.sink().reply(List.of(new ClientReply.Done(request.id(), 1, large)));
    }
    cable.holdAfter(Long.MAX_VALUE);

    awaitUntil(
        "all replies arrive, or the connection closes",
        recoveryTimeout(),
        () -> client.replies().size() == LARGE_REPLIES || client.isClosed());
    client.close();
  }

  @Test
  final void clientIsNotifiedWhenFullQueueDrains() throws IOException {
    TransportTestHost host = startClientHost();
    Cable cable = proxyTo(host);
    TransportTestClient client = new TransportTestClient(host, cable.address());
    // A host may stop reading while requests are unanswered.
    host.onRequests =
        (batch, sink) ->
            batch.forEach(
                one -> sink.reply(List.of(new ClientReply.Done(one.id(), 1, Payload.EMPTY))));
    awaitUntil("the client connects", () -> client.send(1));
    cable.holdAfter(0);
    int before = client.writableCalls();
    Payload query = Payload.of(new byte[CHUNK_BYTES]);
    for (long bytes = 0; client.send(query); bytes += CHUNK_BYTES) {
      assumeTrue(bytes < mostBytesThatWait(), "the client's queue never fills");
    }

    cable.holdAfter(Long.MAX_VALUE);

    awaitUntil("writable() is called", () -> client.writableCalls() > before || client.isClosed());
    client.close();
  }

  @Test
  final void noticesReachTheClientWithoutARequest() throws IOException {
    TransportTestClient client = connectClient();
    List<ClientReply> notices =
        List.of(WatchProtocol.notice("jobs/"), WatchProtocol.NOTICE_FOR_ALL);

    client.sink().reply(notices);

    awaitUntil("both notices arrive", () -> client.replies().containsAll(notices));
    client.close();
    awaitUntil("the host learns that the client is gone", client.sink().handshakes()::hasEnded);
  }

  @Test
  final void noticesDoNotCountAsAnswers() throws IOException {
    TransportTestClient client = connectClient();
    // Leave requests unanswered until the transport stops delivering them.
    boolean flows = true;
    while (flows && client.delivered() < MAX_UNANSWERED_REQUESTS) {
      flows = client.send(1_024) && await(client::isAllDelivered, aWhile());
    }
    int delivered = client.delivered();
    // On a slow machine, delivery may have seemed to stop only because it was late.
    assumeFalse(
        flows || await(() -> client.delivered() > delivered, aWhile().multipliedBy(3)),
        "the transport does not limit unanswered requests");

    client.sink().reply(Collections.nCopies(delivered, WatchProtocol.NOTICE_FOR_ALL));

    awaitUntil("the notices arrive", () -> client.replies().size() >= delivered);
    assertFalse(
        await(() -> client.delivered() > delivered, aWhile()),
        "notices freed capacity for further requests");
    client.close();
  }

  /// Returns a client whose first request has reached a new host.
  private TransportTestClient connectClient() throws IOException {
    TransportTestClient client = newClient();
    awaitUntil("the client connects", () -> client.send(1));
    awaitUntil("its request arrives", client::isAllDelivered);
    return client;
  }

  /// Sends until the transport rejects a message. Returns false if it accepts everything up to the
  /// queue limit.
  private boolean fillSendQueue(TransportTestHost from, TransportTestHost to, List<Long> accepted) {
    EntryBatch chunk = TestEntries.commands(1, 1, 1, CHUNK_BYTES);
    long maxMessages = mostBytesThatWait() / CHUNK_BYTES;
    for (long commit = 1; commit <= maxMessages; commit++) {
      Message message = new Message.AppendEntries(from.id, 1, 1, EntryId.ZERO, chunk, commit);
      if (!from.send(to, message)) {
        return true;
      }
      accepted.add(commit);
    }
    return false;
  }

  /// Returns the commit indexes of the received appends, which this test uses as sequence numbers.
  private static List<Long> receivedCommitIndexes(TransportTestHost peer) {
    return peer.appends().stream().map(Message.AppendEntries::commit).toList();
  }
}
