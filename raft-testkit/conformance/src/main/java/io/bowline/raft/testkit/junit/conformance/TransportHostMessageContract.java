package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Tests of [Transport#sendHostMessage]; skipped if the transport does not support it.
abstract class TransportHostMessageContract extends TransportIdentityContract {
  @Test
  final void hostMessageNeedsNoHandshakeAndIdentifiesSender() throws IOException {
    TransportTestHost n1 = startSender();
    TransportTestHost n2 = start("n2");
    n1.setPeers(n2);

    sendAndAwaitDelivery(n1, n2, payload(100));

    n2.events(TransportTestHost.Event.HostMessageReceived.class)
        .forEach(one -> assertEquals(n1.id, one.from(), "sender of the host message"));
  }

  @Test
  final void hostMessageToUnknownPeerIsDropped() throws IOException {
    TransportTestHost n1 = startSender();
    TransportTestHost n2 = start("n2").openGroup();
    n1.setPeers(n2);
    sendAndAwaitDelivery(n1, n2, payload(1));

    assertFalse(
        n1.transport.sendHostMessage(NodeId.of("n3"), payload(2)),
        "a host message for the unknown node n3 was accepted");
  }

  @Test
  final void hostMessageOfMaximumSizeIsDelivered() throws IOException {
    TransportTestHost n1 = startSender();
    TransportTestHost n2 = start("n2").openGroup();
    n1.setPeers(n2);

    sendAndAwaitDelivery(n1, n2, payload(Transport.MAX_HOST_MESSAGE_BYTES));
  }

  @Test
  final void stalledEntriesDoNotBlockHostMessages() throws IOException {
    TransportTestHost n1 = startSender();
    TransportTestHost n2 = start("n2").openGroup();
    Cable cable = connectThroughProxy(n1, n2);
    awaitConnected(n1, n2);
    cable.holdAfter(256 << 10);
    assertTrue(n1.send(n2, append(n1, TestEntries.commands(1, 1, 1, 900_000))));

    sendAndAwaitDelivery(n1, n2, payload(100));

    cable.holdAfter(Long.MAX_VALUE);
  }

  private TransportTestHost startSender() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    assumeTrue(n1.transport.supportsHostMessages(), "the transport does not support host messages");
    return n1;
  }

  private void sendAndAwaitDelivery(TransportTestHost from, TransportTestHost to, Payload payload) {
    awaitUntil(
        "the transport accepts the host message",
        () -> from.transport.sendHostMessage(to.id, payload));
    awaitUntil(
        "the host message arrives unchanged",
        () ->
            to.events(TransportTestHost.Event.HostMessageReceived.class).stream()
                .anyMatch(one -> one.message().equals(payload)));
  }

  private static Payload payload(int length) {
    byte[] bytes = new byte[length];
    new SplittableRandom(length).nextBytes(bytes);
    return Payload.of(bytes);
  }
}
