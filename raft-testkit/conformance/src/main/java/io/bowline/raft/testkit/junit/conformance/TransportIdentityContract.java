package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests that each stream is bound to one replica (identity.md rules 5, 12, 15). Handshake messages
/// arrive in order, no Raft message is delivered before the host has accepted the peer's handshake,
/// and a message never reaches a replica with the same node ID but a different data directory.
abstract class TransportIdentityContract extends TransportDeliveryContract {
  private static final long SECOND_INCARNATION = 2;

  @Test
  final void handshakePrecedesRaftMessages() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n1.setPeers(n2);
    n2.setPeers(n1);
    awaitConnected(n1, n2);
    awaitConnected(n2, n1);

    requireHandshake(n1, n2);
    requireHandshake(n2, n1);
  }

  private static void requireHandshake(TransportTestHost host, TransportTestHost other) {
    Map<GroupLink, List<Class<?>>> handshakeTypes = new HashMap<>();
    Map<GroupLink, Long> numbers = new HashMap<>();
    for (TransportTestHost.Event.HandshakeReceived one :
        host.events(TransportTestHost.Event.HandshakeReceived.class)) {
      GroupLink link = one.link();
      handshakeTypes.computeIfAbsent(link, _ -> new ArrayList<>()).add(one.message().getClass());
      assertEquals(other.id, link.peer(), "sender of the handshake message");
      assertEquals(TransportTestHost.GROUP, link.group());
      long number = numbers.computeIfAbsent(link, _ -> one.message().number());
      assertEquals(
          number,
          one.message().number(),
          "each handshake message must repeat the number of the Hello");
    }
    assertEquals(4, handshakeTypes.size(), "expected two outbound and two inbound connections");
    handshakeTypes.forEach((link, types) ->
        assertEquals(
            link.isDialled()
                ? List.of(HandshakeMessage.Answer.class, HandshakeMessage.Confirmed.class)
                : List.of(HandshakeMessage.Hello.class, HandshakeMessage.Confirm.class),
            types,
            () -> "handshake messages on " + link));
    assertEquals(
        List.of(other.peer(TransportTestHost.GROUP)),
        host.connected(),
        "the outbound replication stream must connect exactly once");
    assertInstanceOf(
        TransportTestHost.Event.Admitted.class,
        firstAdmissionOrMessage(host),
        "the peer must be admitted before any message is delivered");
    for (TransportTestHost.Event.Received one : host.received()) {
      assertEquals(other.peer(TransportTestHost.GROUP), one.from(), "sending replica");
    }
  }

  /// Returns the first event in which the host either accepted a peer's handshake or received a
  /// Raft message.
  private static TransportTestHost.Event firstAdmissionOrMessage(TransportTestHost host) {
    return host.events().stream()
        .filter(t ->
            t instanceof TransportTestHost.Event.Admitted
                || t instanceof TransportTestHost.Event.Received)
        .findFirst()
        .orElseThrow();
  }

  @Test
  final void noMessagesFlowBeforePeerIsAdmitted() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    // n1 accepts n2 partway through the handshake and starts sending, while n2 never accepts n1.
    n1.admitsAt = HandshakeMessage.Answer.class;
    n2.admitsAt = null;

    n1.setPeers(n2);

    awaitUntil("n1 can send after admitting n2", () -> n1.send(n2, n1.heartbeat(1)));
    assertFalse(
        await(
            () ->
                n2.send(n1, TransportSamples.heartbeatReply(n2.id, 1, 1, 1))
                    || !n2.received().isEmpty(),
            aWhile()),
        "n2 sent or received a message without admitting the peer");
  }

  @Test
  final void replyGoesToRequestingIncarnation() throws IOException {
    TransportTestHost n2 = start("n2").openGroup();
    TransportTestHost first = start("n1").openGroup();
    first.setPeers(n2);
    n2.setPeers(first);
    awaitConnected(first, n2);
    TransportTestHost second = start("n1").openGroup(TransportTestHost.GROUP, SECOND_INCARNATION);
    second.setPeers(n2);
    awaitUntil("the second incarnation is admitted", () -> second.send(n2, second.heartbeat(2)));
    awaitUntil(
        "the heartbeat is attributed to the second incarnation", () -> isFrom(n2, 2, second));

    assertTrue(n2.send(first, TransportSamples.heartbeatReply(n2.id, 1, 1, 11)));
    assertTrue(n2.send(second, TransportSamples.heartbeatReply(n2.id, 1, 1, 12)));

    awaitUntil(
        "each incarnation receives its reply",
        () -> first.messages().size() + second.messages().size() == 2);
    assertEquals(List.of(TransportSamples.heartbeatReply(n2.id, 1, 1, 11)), first.messages());
    assertEquals(List.of(TransportSamples.heartbeatReply(n2.id, 1, 1, 12)), second.messages());
  }

  private static boolean isFrom(TransportTestHost host, long round, TransportTestHost sender) {
    for (TransportTestHost.Event.Received one : host.received()) {
      if (one.message() instanceof Message.Heartbeat beat && beat.round() == round) {
        return one.from().equals(sender.peer(TransportTestHost.GROUP));
      }
    }
    return false;
  }

  @Test
  final void handshakeFromOtherIncarnationKeepsExistingStreams() throws IOException {
    TransportTestHost n2 = start("n2").openGroup();
    TransportTestHost first = start("n1").openGroup();
    first.setPeers(n2);
    n2.setPeers(first);
    awaitConnected(first, n2);
    TransportTestHost second = start("n1").openGroup(TransportTestHost.GROUP, SECOND_INCARNATION);
    second.setPeers(n2);
    awaitUntil("the second incarnation is admitted", () -> second.send(n2, second.heartbeat(2)));

    second.close();

    awaitUntil(
        "sends to the closed second incarnation fail",
        () -> !n2.send(second, TransportSamples.heartbeatReply(n2.id, 1, 1, 12)));
    assertTrue(
        n2.send(first, TransportSamples.heartbeatReply(n2.id, 1, 1, 11)),
        "the first incarnation became unreachable");
    awaitUntil("the first incarnation receives its reply", () -> !first.messages().isEmpty());
    assertEquals(
        List.of(),
        first.events(TransportTestHost.Event.Closed.class),
        "a stream of the first incarnation was closed");
  }

  @Test
  final void newStreamFromSameReplicaClosesOldStream() throws IOException {
    TransportTestHost n2 = start("n2").openGroup();
    TransportTestHost older = start("n1").openGroup();
    older.setPeers(n2);
    n2.setPeers(older);
    awaitConnected(older, n2);
    // Start a second transport with n1's identity. To n2, this looks like n1 reconnecting while
    // its old connection still seems open.
    TransportTestHost newer = start("n1").openGroup();

    newer.setPeers(n2);

    awaitUntil(
        "the older replication stream is closed",
        () ->
            older.events(TransportTestHost.Event.Closed.class).stream()
                .anyMatch(t -> t.link().isForEntries()));
    newer.close();
    awaitUntil("the older transport reconnects", () -> older.connected().size() >= 2);
    awaitUntil(
        "a heartbeat arrives after reconnecting",
        () -> older.send(n2, older.heartbeat(9)) && n2.rounds().contains(9L));
    awaitUntil(
        "a reply arrives after reconnecting",
        () ->
            n2.send(older, TransportSamples.heartbeatReply(n2.id, 1, 1, 9))
                && older.messages().contains(TransportSamples.heartbeatReply(n2.id, 1, 1, 9)));
  }

  @Test
  final void resetClosesAndReconnectsOnlyTargetReplica() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n1.setPeers(n2);
    awaitConnected(n1, n2);
    Peer other =
        new Peer(n1.id, TransportTestHost.replicaState(n1.id, SECOND_INCARNATION).incarnation());
    n2.transport.reset(TransportTestHost.GROUP, other, "invalid message from another incarnation");
    assertFalse(
        await(() -> !n1.events(TransportTestHost.Event.Closed.class).isEmpty(), aWhile()),
        "the reset closed the streams of a different incarnation");

    n2.transport.reset(TransportTestHost.GROUP, n1.peer(TransportTestHost.GROUP), "invalid term");

    awaitUntil(
        "both streams close on n1",
        () -> n1.events(TransportTestHost.Event.Closed.class).size() >= 2);
    awaitUntil(
        "both streams close on n2",
        () -> n2.events(TransportTestHost.Event.Closed.class).size() >= 2);
    awaitUntil("n1 reconnects", () -> n1.connected().size() >= 2);
    awaitUntil(
        "a heartbeat arrives after reconnecting",
        () -> n1.send(n2, n1.heartbeat(3)) && n2.rounds().contains(3L));
    awaitUntil(
        "entries can be sent after reconnecting", () -> n1.send(n2, append(n1, EntryBatch.EMPTY)));
    awaitRejectionLoggedOnBothSides("invalid term");
  }

  /// The host admits asynchronously, so the stream may have been replaced by then.
  @Test
  final void admitOnClosedStreamKeepsItsSuccessor() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n1.setPeers(n2);
    awaitUntil("both streams are admitted", () -> admissions(n1).size() >= 2);
    List<TransportTestHost.Event.Admitted> old = admissions(n1);
    n1.transport.reset(TransportTestHost.GROUP, n2.peer(TransportTestHost.GROUP), "no replies");
    awaitUntil("both streams reopen after the dialer's reset", () -> admissions(n1).size() >= 4);

    old.forEach(one -> one.link().admit(one.peer()));

    assertFalse(
        await(() -> n1.events(TransportTestHost.Event.Closed.class).size() > 2, aWhile()),
        "admit() on a closed stream closed its successor");
    assertTrue(n1.send(n2, n1.heartbeat(1)), "admit() on a closed stream changed the route");
  }

  private static List<TransportTestHost.Event.Admitted> admissions(TransportTestHost host) {
    return host.events(TransportTestHost.Event.Admitted.class);
  }

  @Test
  final void handshakeCompletesWhenGroupOpensLater() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2");
    n1.setPeers(n2);
    awaitUntil(
        "the control link opens",
        () ->
            n1.events(TransportTestHost.Event.Opened.class).stream()
                .anyMatch(one -> !one.link().isForEntries()));
    assertFalse(
        await(() -> n1.send(n2, n1.heartbeat(1)), aWhile()),
        "a send succeeded for a group that the peer has not opened");
    assertEquals(List.of(), n2.events(), "the handler was called for a group that is not open");

    n2.openGroup();

    awaitUntil(
        "a heartbeat arrives after the group opens",
        () -> n1.send(n2, n1.heartbeat(2)) && n2.rounds().contains(2L));
  }

  @Test
  final void followsPeerToNewAddress() throws IOException {
    assumeReal();
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost before = start("n2").openGroup();
    TransportTestHost after = start("n2").openGroup();
    n1.setPeers(before);
    awaitConnected(n1, before);
    before.close();
    awaitUntil("sends to the old address fail", () -> !n1.send(before, n1.heartbeat(1)));

    n1.setPeers(after);

    // The old stream for entries may still accept a message, so send until one arrives.
    awaitUntil(
        "a heartbeat and entries arrive at the new address",
        () ->
            n1.send(after, n1.heartbeat(2))
                && n1.send(after, append(n1, TestEntries.commands(1, 1, 1, 10)))
                && after.rounds().contains(2L)
                && !after.appends().isEmpty());
  }

  @Test
  final void triesNextAddressWhenFirstIsUnreachable() throws IOException {
    assumeReal();
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost moved = start("n3").openGroup();
    String staleAddress = moved.transport.address();
    moved.close();
    TransportTestHost n2 = start("n2").openGroup();

    n1.transport.peers(
        TransportTestHost.GROUP, Map.of(n2.id, List.of(staleAddress, n2.transport.address())));

    awaitConnected(n1, n2);
  }

  @Test
  @Tag("slow")
  final void triesNextAddressWhenFirstNeverAnswers() throws IOException {
    assumeReal();
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    Cable stalled = proxyTo(n2);
    stalled.holdAfter(0);

    n1.transport.peers(
        TransportTestHost.GROUP, Map.of(n2.id, List.of(stalled.address(), n2.transport.address())));

    assertTrue(
        await(
            () -> n1.send(n2, n1.heartbeat(0)) && n1.send(n2, append(n1, EntryBatch.EMPTY)),
            recoveryTimeout()),
        () -> "a dial that got no answer did not time out within " + recoveryTimeout());
    awaitConnected(n1, n2);
  }
}
