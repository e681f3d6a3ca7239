package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.junit.conformance.TransportTestHost.Event;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/// Tests that each of the [TransportSamples] arrives with all its fields.
abstract class TransportEncodingContract extends TransportTestBase {
  @Test
  final void messagesArriveUnchangedWithCorrectSender() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n1.setPeers(n2);
    n2.setPeers(n1);
    awaitConnected(n1, n2);
    awaitConnected(n2, n1);

    TransportSamples.peerRequests(n1.id).forEach(request -> assertArrives(n1, n2, request));
    TransportSamples.peerReplies(n2.id).forEach(reply -> assertArrives(n2, n1, reply));
  }

  private void assertArrives(TransportTestHost from, TransportTestHost to, Message sent) {
    // The messages of awaitConnected, which may still be arriving, have term 1.
    Supplier<List<Event.Received>> samples =
        () -> to.received().stream().filter(one -> one.message().term() != 1).toList();
    int before = samples.get().size();

    // Retry, because a transport may open a stream for snapshots only when it first needs one.
    awaitUntil("the transport accepts " + sent, () -> from.send(to, sent));

    Event.Received received = awaitNext(samples, before, sent);
    assertEquals(from.peer(TransportTestHost.GROUP), received.from(), "sender of " + sent);
    if (!received.message().equals(TransportSamples.withoutOptionalFields(sent))) {
      assertEquals(comparable(sent), comparable(received.message()));
    }
  }

  /// Works around [EntryBatch], which is compared by identity.
  private static Object comparable(Message message) {
    return message instanceof Message.AppendEntries m
        ? List.of(
            new Message.AppendEntries(
                m.from(), m.term(), m.replication(), m.prev(), EntryBatch.EMPTY, m.commit()),
            TestEntries.of(m.entries()))
        : message;
  }

  @Test
  final void handshakeMessagesArriveUnchanged() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n1.runsHandshakes = false;
    n2.runsHandshakes = false;
    n1.setPeers(n2);
    awaitUntil("the control link opens", () -> controlLink(n1).isPresent());
    GroupLink initiator = controlLink(n1).orElseThrow();

    for (HandshakeMessage sent : TransportSamples.handshakes()) {
      boolean isFromInitiator =
          sent instanceof HandshakeMessage.Hello || sent instanceof HandshakeMessage.Confirm;
      TransportTestHost to = isFromInitiator ? n2 : n1;
      int before = handshakes(to).size();

      (isFromInitiator ? initiator : handshakes(n2).getFirst().link()).sendHandshake(sent);

      assertEquals(sent, awaitNext(() -> handshakes(to), before, sent).message());
    }
  }

  private static Optional<GroupLink> controlLink(TransportTestHost host) {
    return host.events(Event.Opened.class).stream()
        .map(Event.Opened::link)
        .filter(link -> !link.isForEntries())
        .findFirst();
  }

  private static List<Event.HandshakeReceived> handshakes(TransportTestHost host) {
    return host.events(Event.HandshakeReceived.class);
  }

  @Test
  final void clientRequestsArriveUnchanged() throws IOException {
    TransportTestClient client = newClient();
    List<ClientRequest> sent = TransportSamples.clientRequests();

    awaitUntil("the connection accepts the requests", () -> client.send(sent));

    awaitUntil("all requests arrive", () -> client.delivered() >= sent.size());
    assertSameElements(sent, client.requests(), Comparator.comparingLong(ClientRequest::id));
    client.close();
  }

  @Test
  final void clientRepliesArriveUnchanged() throws IOException {
    TransportTestClient client = newClient();
    List<ClientReply> sent = TransportSamples.clientReplies();
    // A transport may match replies to requests, so give each reply a request to answer.
    List<ClientRequest> requests =
        sent.stream()
            .filter(reply -> !reply.isUnsolicited())
            .map(reply -> TransportTestClient.query(reply.id()))
            .toList();
    awaitUntil("the connection accepts the requests", () -> client.send(requests));
    awaitUntil("all requests arrive", client::isAllDelivered);

    client.sink().reply(sent);

    awaitUntil("all replies arrive", () -> client.replies().size() >= sent.size());
    assertSameElements(sent, client.replies(), Comparator.comparingLong(ClientReply::id));
    client.close();
  }

  /// Waits for the element that follows the first `count` of a growing list.
  private <T> T awaitNext(Supplier<List<T>> received, int count, Object sent) {
    awaitUntil(sent + " arrives", () -> received.get().size() > count);
    return received.get().get(count);
  }

  /// Compares in pairs, so that a failure shows only the element that differs.
  private static <T> void assertSameElements(List<T> sent, List<T> received, Comparator<T> byId) {
    List<T> expected = sent.stream().sorted(byId).toList();
    List<T> actual = received.stream().sorted(byId).toList();
    assertEquals(expected.size(), actual.size(), () -> "duplicates in " + actual);
    for (int i = 0; i < expected.size(); i++) {
      assertEquals(expected.get(i), actual.get(i));
    }
  }
}
