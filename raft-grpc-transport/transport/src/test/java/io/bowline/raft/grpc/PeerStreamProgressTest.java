package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static io.bowline.raft.grpc.internal.wire.ConnectionKind.CONTROL;
import static io.bowline.raft.grpc.internal.wire.ConnectionKind.ENTRIES;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Message;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests peer streams that stop delivering or deliver slowly, while their connection is healthy.
class PeerStreamProgressTest {
  private static final GroupId OTHER = GroupId.of("other");

  private final ManualScheduler clock = new ManualScheduler();
  private TestHost n1;
  private TestHost n2;
  private PeerStreamRelay relay;

  private void connect() throws IOException {
    n1 = TestHost.start("n1", clock).serve();
    n2 = TestHost.start("n2").serve();
    relay = new PeerStreamRelay(n2.transport.address());
    n1.transport.peers(TestHost.GROUP, Map.of(n2.id, List.of(relay.address())));
    await().until(() -> n1.connected.size() == 1 && n1.send(n2, preVote()));
    await().until(() -> n2.received.poll() != null);
  }

  @AfterEach
  void close() {
    n1.close();
    n2.close();
    relay.close();
  }

  private Message preVote() {
    return new Message.PreVote(n1.id, 2, EntryId.ZERO);
  }

  private Message.AppendEntries append(int bytes) {
    byte[] command = new byte[bytes];
    new Random(bytes).nextBytes(command);
    EntryBatch.Builder entries = EntryBatch.builder(new EntryId(1, 1), 1, bytes, 99);
    entries.add(EntryType.COMMAND, command);
    return new Message.AppendEntries(n1.id, 1, 1, EntryId.ZERO, entries.build(), 0);
  }

  private PeerStreamRelay.Stream hold(ConnectionKind kind) {
    PeerStreamRelay.Stream stream = relay.streams(kind).getFirst();
    stream.hold();
    return stream;
  }

  private void awaitReopened(ConnectionKind kind, Callable<?> meanwhile) {
    clock.advanceUntil(() -> {
      meanwhile.call();
      return relay.streams(kind).size() > 1;
    });
  }

  @Test
  void streamIsReopenedAfterOneUndeliveredPreVote() throws IOException {
    connect();
    hold(CONTROL);

    assertThat(n1.send(n2, preVote())).isTrue();

    awaitReopened(CONTROL, () -> null);
    await().until(() -> n1.send(n2, preVote()) && !n2.received.isEmpty());
  }

  @Test
  void streamIsReopenedAfterAnUndeliveredHostMessage() throws IOException {
    connect();
    hold(CONTROL);

    assertThat(n1.transport.sendHostMessage(n2.id, Payload.of(new byte[1]))).isTrue();

    awaitReopened(CONTROL, () -> null);
  }

  @Test
  void streamIsReopenedAfterAnUndeliveredHandshake() throws IOException {
    connect();
    hold(ENTRIES);

    openOtherGroup();

    awaitReopened(ENTRIES, () -> null);
    await().until(() -> n1.connected.stream().anyMatch(c -> c.link().group().equals(OTHER)));
  }

  private void openOtherGroup() {
    n2.serve(OTHER, 1);
    n1.serve(OTHER, 1).transport.peers(OTHER, Map.of(n2.id, List.of(relay.address())));
  }

  @Test
  void streamIsReopenedWhileEntriesGoUnanswered() throws IOException {
    connect();
    hold(ENTRIES);

    awaitReopened(ENTRIES, () -> n1.send(n2, append(10)));

    await().until(() -> n1.send(n2, append(10)) && !n2.received.isEmpty());
  }

  @Test
  void largeEntryWaitsForTheLinkAndDelaysOnlyItsOwnGroup() throws IOException {
    connect();
    openOtherGroup();
    await().until(() -> n1.connected.size() == 2);
    PeerStreamRelay.Stream link = hold(ENTRIES);
    Message.AppendEntries large = append(1 << 20);

    assertThat(n1.send(n2, large)).isTrue();
    assertThat(n1.send(n2, append(10))).isTrue();
    assertThat(n1.transport.send(OTHER, n2.peer(OTHER), append(20))).isTrue();

    await().until(() -> link.heldSizes().stream().mapToInt(size -> size).sum() > 32 << 10);
    assertThat(link.heldSizes()).hasSizeLessThan(3).allMatch(size -> size < 64 << 10);
    link.release();
    await().until(() -> n2.received.size() == 3);
    assertThat(n2.messages().stream().map(PeerStreamProgressTest::frames))
        .containsExactly(frames(append(20)), frames(large), frames(append(10)));
  }

  private static Payload frames(Message append) {
    return Payload.of(TestHost.bytes(((Message.AppendEntries) append).entries()));
  }
}
