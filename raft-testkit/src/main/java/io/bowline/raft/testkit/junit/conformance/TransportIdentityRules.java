package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.Peer;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.GroupWord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests that each stream is bound to one replica (identity 5, 12, 15). Handshake messages arrive in
 * order, no Raft message is delivered before the peer is admitted, and a message never reaches
 * another incarnation of the same node ID.
 */
abstract class TransportIdentityRules extends TransportRules {
  private static final long SECOND = 2;

  @Test
  final void theHandshakeComesBeforeAnythingElse() throws IOException {
    TransportTestHost n1 = start("n1").serves();
    TransportTestHost n2 = start("n2").serves();
    n1.knows(n2);
    n2.knows(n1);
    untilOpen(n1, n2);
    untilOpen(n2, n1);

    requireHandshake(n1, n2);
    requireHandshake(n2, n1);
  }

  private static void requireHandshake(TransportTestHost host, TransportTestHost other) {
    Map<GroupLink, List<Class<?>>> words = new HashMap<>();
    Map<GroupLink, Long> numbers = new HashMap<>();
    for (TransportTestHost.Told.Said one : host.events(TransportTestHost.Told.Said.class)) {
      GroupLink link = one.link();
      words.computeIfAbsent(link, l -> new ArrayList<>()).add(one.word().getClass());
      assertEquals(other.id, link.peer(), "sender of the handshake message");
      assertEquals(TransportTestHost.GROUP, link.group());
      long number = numbers.computeIfAbsent(link, l -> one.word().number());
      assertEquals(
          number,
          one.word().number(),
          "each handshake message must repeat the number of the Hello");
    }
    assertEquals(4, words.size(), "expected two outbound and two inbound connections");
    words.forEach(
        (link, said) ->
            assertEquals(
                link.isDialled()
                    ? List.of(GroupWord.Answer.class, GroupWord.Confirmed.class)
                    : List.of(GroupWord.Hello.class, GroupWord.Confirm.class),
                said,
                () -> "handshake messages on " + link));
    assertEquals(
        List.of(other.peer(TransportTestHost.GROUP)),
        host.connected(),
        "the outbound replication stream must connect exactly once");
    assertInstanceOf(
        TransportTestHost.Told.Admitted.class,
        firstOfMessages(host),
        "the peer must be admitted before any message is delivered");
    for (TransportTestHost.Told.Received one : host.received()) {
      assertEquals(other.peer(TransportTestHost.GROUP), one.from(), "sending replica");
    }
  }

  /** Returns the first event that is a peer admission or a received Raft message. */
  private static TransportTestHost.Told firstOfMessages(TransportTestHost host) {
    return host.events().stream()
        .filter(
            t ->
                t instanceof TransportTestHost.Told.Admitted
                    || t instanceof TransportTestHost.Told.Received)
        .findFirst()
        .orElseThrow();
  }

  @Test
  final void nothingPassesBeforeItIsAdmitted() throws IOException {
    TransportTestHost n1 = start("n1").serves();
    TransportTestHost n2 = start("n2").serves();
    n1.admitsAt = GroupWord.Answer.class; // n1 admits n2 early, while n2 never admits n1.
    n2.admitsAt = null;

    n1.knows(n2);

    until("n1 can send after admitting n2", () -> n1.send(n2, n1.beat(1)));
    assertFalse(
        await(
            () ->
                n2.send(n1, new Message.HeartbeatReply(n2.id, 1, 1, 1)) || !n2.received().isEmpty(),
            aWhile()),
        "n2 sent or received a message without admitting the peer");
  }

  @Test
  final void anAnswerGoesToTheDirectoryThatAsked() throws IOException {
    TransportTestHost n2 = start("n2").serves();
    TransportTestHost first = start("n1").serves();
    first.knows(n2);
    n2.knows(first);
    untilOpen(first, n2);
    TransportTestHost second = start("n1").serves(TransportTestHost.GROUP, SECOND);
    second.knows(n2);
    until("the second incarnation is admitted", () -> second.send(n2, second.beat(2)));
    until("the heartbeat is attributed to the second incarnation", () -> isFrom(n2, 2, second));

    assertTrue(n2.send(first, new Message.HeartbeatReply(n2.id, 1, 1, 11)));
    assertTrue(n2.send(second, new Message.HeartbeatReply(n2.id, 1, 1, 12)));

    until(
        "each incarnation receives its reply",
        () -> first.messages().size() + second.messages().size() == 2);
    assertEquals(List.of(new Message.HeartbeatReply(n2.id, 1, 1, 11)), first.messages());
    assertEquals(List.of(new Message.HeartbeatReply(n2.id, 1, 1, 12)), second.messages());
  }

  private static boolean isFrom(TransportTestHost host, long round, TransportTestHost sender) {
    for (TransportTestHost.Told.Received one : host.received()) {
      if (one.message() instanceof Message.Heartbeat beat && beat.round() == round) {
        return one.from().equals(sender.peer(TransportTestHost.GROUP));
      }
    }
    return false;
  }

  @Test
  final void anotherDirectorysHelloDisplacesNothing() throws IOException {
    TransportTestHost n2 = start("n2").serves();
    TransportTestHost first = start("n1").serves();
    first.knows(n2);
    n2.knows(first);
    untilOpen(first, n2);
    TransportTestHost second = start("n1").serves(TransportTestHost.GROUP, SECOND);
    second.knows(n2);
    until("the second incarnation is admitted", () -> second.send(n2, second.beat(2)));

    second.close();

    until(
        "sends to the closed second incarnation fail",
        () -> !n2.send(second, new Message.HeartbeatReply(n2.id, 1, 1, 12)));
    assertTrue(
        n2.send(first, new Message.HeartbeatReply(n2.id, 1, 1, 11)),
        "the first incarnation became unreachable");
    until("the first incarnation receives its reply", () -> !first.messages().isEmpty());
    assertEquals(
        List.of(),
        first.events(TransportTestHost.Told.Closed.class),
        "a stream of the first incarnation was closed");
  }

  @Test
  final void aNewerStreamOfADirectoryClosesTheOlder() throws IOException {
    TransportTestHost n2 = start("n2").serves();
    TransportTestHost older = start("n1").serves();
    older.knows(n2);
    n2.knows(older);
    untilOpen(older, n2);
    // Simulates a reconnect before n2 notices the disconnect.
    TransportTestHost newer = start("n1").serves();

    newer.knows(n2);

    until(
        "the older replication stream is closed",
        () ->
            older.events(TransportTestHost.Told.Closed.class).stream()
                .anyMatch(t -> t.link().isForEntries()));
    newer.close();
    until("the older transport reconnects", () -> older.connected().size() >= 2);
    until(
        "a heartbeat arrives after reconnecting",
        () -> older.send(n2, older.beat(9)) && n2.rounds().contains(9L));
    until(
        "a reply arrives after reconnecting",
        () ->
            n2.send(older, new Message.HeartbeatReply(n2.id, 1, 1, 9))
                && older.messages().contains(new Message.HeartbeatReply(n2.id, 1, 1, 9)));
  }

  @Test
  final void aResetEndsThatDirectorysStreamsAndTheyAreDialledAgain() throws IOException {
    TransportTestHost n1 = start("n1").serves();
    TransportTestHost n2 = start("n2").serves();
    n1.knows(n2);
    untilOpen(n1, n2);
    Peer other = new Peer(n1.id, TransportTestHost.directory(n1.id, SECOND).incarnation());
    n2.transport.reset(TransportTestHost.GROUP, other, "invalid message from another incarnation");
    assertFalse(
        await(() -> !n1.events(TransportTestHost.Told.Closed.class).isEmpty(), aWhile()),
        "the reset closed the streams of a different incarnation");

    n2.transport.reset(TransportTestHost.GROUP, n1.peer(TransportTestHost.GROUP), "invalid term");

    until(
        "both streams close on n1",
        () -> n1.events(TransportTestHost.Told.Closed.class).size() >= 2);
    until(
        "both streams close on n2",
        () -> n2.events(TransportTestHost.Told.Closed.class).size() >= 2);
    until("n1 reconnects", () -> n1.connected().size() >= 2);
    until(
        "a heartbeat arrives after reconnecting",
        () -> n1.send(n2, n1.beat(3)) && n2.rounds().contains(3L));
    until(
        "entries can be sent after reconnecting", () -> n1.send(n2, append(n1, EntryBatch.EMPTY)));
    untilBothSay("invalid term");
  }

  @Test
  final void aHelloOfAGroupThatIsServedLaterIsHandedOver() throws IOException {
    TransportTestHost n1 = start("n1").serves();
    TransportTestHost n2 = start("n2");
    n1.knows(n2);
    until(
        "the control link opens",
        () ->
            n1.events(TransportTestHost.Told.Opened.class).stream()
                .anyMatch(one -> !one.link().isForEntries()));
    assertFalse(
        await(() -> n1.send(n2, n1.beat(1)), aWhile()),
        "a send succeeded for a group that the peer has not opened");
    assertEquals(List.of(), n2.events(), "the handler was called for a group that is not open");

    n2.serves();

    until(
        "a heartbeat arrives after the group opens",
        () -> n1.send(n2, n1.beat(2)) && n2.rounds().contains(2L));
  }

  @Test
  final void aPeerIsFoundUnderItsNextAddress() throws IOException {
    assumeReal();
    TransportTestHost n1 = start("n1").serves();
    TransportTestHost moved = start("n3").serves();
    String left = moved.transport.address();
    moved.close();
    TransportTestHost n2 = start("n2").serves();

    n1.transport.peers(
        TransportTestHost.GROUP, Map.of(n2.id, List.of(left, n2.transport.address())));

    untilOpen(n1, n2);
  }
}
