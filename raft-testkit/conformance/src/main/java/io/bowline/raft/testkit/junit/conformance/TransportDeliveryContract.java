package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.protocol.Message;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Tests message delivery between two hosts that accept each other's handshake.
abstract class TransportDeliveryContract extends TransportEncodingContract {
  private static final int HEARTBEATS = 2_000;
  private static final int APPENDS = 300;
  private static final int SENDERS = 4;
  private static final int HEARTBEATS_PER_SENDER = 400;

  /// Allocates the entry on first use, and only once however many transports are tested.
  private static final class LargestEntry {
    static final EntryBatch BATCH =
        TestEntries.one(1, 1, EntryType.COMMAND, new byte[Frame.MAX_PAYLOAD_BYTES]);
  }

  @Test
  final void entriesArriveByteForByte() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n1.setPeers(n2);
    awaitConnected(n1, n2);
    List<EntryBatch> sent = new ArrayList<>();
    for (int bytes : new int[] {0, 1, 7, 512, 70_000, 400_000}) {
      sent.add(TestEntries.commands(sent.size() * 2 + 1, 3, 2, bytes));
    }
    sent.add(TestEntries.one(13, 4, EntryType.NO_OP, new byte[0]));
    sent.add(TestEntries.one(14, 4, EntryType.MEMBERSHIP, StorageFixture.INITIAL.encode()));
    EntryBatch joined = EntryBatch.join(List.of(sent.get(6), sent.get(7)));
    sent.add(joined);

    for (EntryBatch batch : sent) {
      assertTrue(n1.send(n2, append(n1, batch)), () -> "the transport dropped " + batch);
      awaitUntil("entries arrive: " + batch, () -> hasReceived(n2, batch));
    }
  }

  private static boolean hasReceived(TransportTestHost peer, EntryBatch batch) {
    for (EntryBatch found : batches(peer)) {
      if (found.count() == batch.count()
          && found.firstIndex() == batch.firstIndex()
          && found.byteLength() == batch.byteLength()) {
        assertEquals(TestEntries.bytes(batch), TestEntries.bytes(found), "the bytes of " + batch);
        return true;
      }
    }
    return false;
  }

  private static List<EntryBatch> batches(TransportTestHost peer) {
    return peer.appends().stream().map(Message.AppendEntries::entries).toList();
  }

  private static List<Long> firstIndexes(TransportTestHost peer) {
    return batches(peer).stream().map(EntryBatch::firstIndex).toList();
  }

  /// The message size limit only controls how a sender splits entries into batches. A receiver must
  /// accept a single entry that is larger than its own limit.
  @Test
  final void singleEntryAbovePeerBatchLimitIsDelivered() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start(null, "n2", TransportTestHost.CLUSTER, 64 << 10).openGroup();
    n1.setPeers(n2);
    awaitConnected(n1, n2);
    int connections = n1.connected().size();
    EntryBatch large = TestEntries.commands(1, 1, 1, 5 << 20);

    assertTrue(
        n1.send(n2, append(n1, large)), "a single entry above the peer's batch limit was dropped");

    awaitUntil("the large entry arrives", () -> hasReceived(n2, large));
    assertTrue(n1.send(n2, append(n1, TestEntries.commands(2, 1, 1, 10))));
    awaitUntil("the following entry arrives", () -> firstIndexes(n2).contains(2L));
    assertEquals(connections, n1.connected().size(), "the large entry caused a reconnect");
  }

  @Test
  final void entryOfMaximumSizeIsDelivered() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n1.setPeers(n2);
    awaitConnected(n1, n2);
    EntryBatch entry = LargestEntry.BATCH;

    awaitUntil("the transport accepts an entry of 64 MiB", () -> n1.send(n2, append(n1, entry)));

    awaitUntil("the entry of 64 MiB arrives", recoveryTimeout(), () -> !batches(n2).isEmpty());
    assertEquals(entry.byteLength(), batches(n2).getFirst().byteLength());
  }

  @Test
  final void messagesOfAConnectionArriveInOrderAndOnce() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n1.setPeers(n2);
    awaitConnected(n1, n2);
    List<Long> beats = new ArrayList<>();
    List<Long> appends = new ArrayList<>();

    for (long i = 1; i <= HEARTBEATS; i++) {
      if (n1.send(n2, n1.heartbeat(i))) {
        beats.add(i);
      }
      if (i <= APPENDS && n1.send(n2, append(n1, TestEntries.commands(i, 1, 1, 100)))) {
        appends.add(i);
      }
    }

    awaitUntil("all accepted heartbeats arrive", () -> roundsAfterSetup(n2).size() >= beats.size());
    awaitUntil("all entries arrive", () -> firstIndexes(n2).size() >= appends.size());
    assertEquals(beats, roundsAfterSetup(n2), "heartbeats must arrive once and in order");
    assertEquals(appends, firstIndexes(n2), "entries must arrive once and in order");
    // The host keeps a message after the callback returns, so later ones must not overwrite it.
    for (EntryBatch batch : batches(n2)) {
      assertEquals(
          TestEntries.bytes(TestEntries.commands(batch.firstIndex(), 1, 1, 100)),
          TestEntries.bytes(batch),
          () -> "the bytes of " + batch + " have changed: do not reuse a message's buffer");
    }
  }

  /// Returns the sequence numbers (rounds) of the heartbeats that the peer received. Omits round 0,
  /// which the test may send several times while waiting for the connection.
  private static List<Long> roundsAfterSetup(TransportTestHost peer) {
    return peer.rounds().stream().filter(round -> round > 0).toList();
  }

  @Test
  final void concurrentSendsKeepPerThreadOrder() throws IOException, InterruptedException {
    assumeReal();
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n1.setPeers(n2);
    awaitConnected(n1, n2);
    Queue<Long> sent = new ConcurrentLinkedQueue<>();
    List<Thread> senders = new ArrayList<>();
    for (int sender = 1; sender <= SENDERS; sender++) {
      long base = sender * 1_000_000L;
      senders.add(new Thread(() -> sendFrom(base, n1, n2, sent), "conformance-sender"));
    }

    senders.forEach(Thread::start);
    for (Thread sender : senders) {
      sender.join(TimeUnit.SECONDS.toMillis(30));
      assertFalse(sender.isAlive(), "send() blocked");
    }

    Set<Long> all = new TreeSet<>(sent);
    awaitUntil("all accepted heartbeats arrive", () -> n2.rounds().containsAll(all));
    for (long sender = 1; sender <= SENDERS; sender++) {
      long base = sender * 1_000_000L;
      List<Long> senderRounds =
          n2.rounds().stream().filter(r -> r / 1_000_000 == base / 1_000_000).toList();
      assertEquals(
          senderRounds.stream().sorted().distinct().toList(),
          senderRounds,
          "each thread's messages must arrive once and in order");
    }
  }

  private static void sendFrom(
      long base, TransportTestHost from, TransportTestHost to, Queue<Long> sent) {
    for (long i = 1; i <= HEARTBEATS_PER_SENDER; i++) {
      if (from.send(to, from.heartbeat(base + i))) {
        sent.add(base + i);
      }
    }
  }

  @Test
  final void handlerCanReplyInsideCallback() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    n1.setPeers(n2);
    n2.setPeers(n1);
    awaitConnected(n1, n2);
    n2.onReceived =
        (_, message) -> {
          if (message instanceof Message.Heartbeat beat && beat.round() > 0) {
            n2.send(n1, TransportSamples.heartbeatReply(n2.id, 1, 1, beat.round()));
          }
        };

    assertTrue(n1.send(n2, n1.heartbeat(5)));

    Message reply = TransportSamples.heartbeatReply(n2.id, 1, 1, 5);
    awaitUntil("the reply arrives", () -> n1.messages().contains(reply));
  }

  @Test
  final void repliesUseInboundConnection() throws IOException {
    assumeReal();
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    // Only n1 is given its peer's address, so n2 cannot open a connection of its own.
    n1.setPeers(n2);
    awaitConnected(n1, n2);

    awaitUntil(
        "sending a reply succeeds",
        () -> n2.send(n1, TransportSamples.heartbeatReply(n2.id, 1, 1, 5)));
    awaitUntil("a reply arrives", () -> !n1.received().isEmpty());
    assertFalse(n2.send(n1, n2.heartbeat(1)), "a request was sent on an inbound connection");
  }

  @Test
  final void sendToUnknownPeerFails() throws IOException {
    TransportTestHost n1 = start("n1").openGroup();
    TransportTestHost n2 = start("n2").openGroup();
    assertFalse(
        n1.send(n2, n1.heartbeat(1)), "a send succeeded to a peer with no configured address");
    n1.setPeers(n2);
    awaitConnected(n1, n2);

    n1.setPeers();

    awaitUntil("sends to the removed peer fail", () -> !n1.send(n2, n1.heartbeat(2)));
  }
}
