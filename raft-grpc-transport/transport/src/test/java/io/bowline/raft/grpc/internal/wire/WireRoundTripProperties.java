package io.bowline.raft.grpc.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.TestHost;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.PeerBatch;
import io.bowline.raft.grpc.proto.ReplyBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Message;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/// Checks that messages survive a round trip through the manual codecs and through generated
/// protobuf code.
class WireRoundTripProperties {
  @Provide
  Arbitrary<List<Packet>> packets() {
    return RecordArbitraries.of(Packet.class).list().ofMinSize(1).ofMaxSize(4);
  }

  @Provide
  Arbitrary<Message> messages() {
    return RecordArbitraries.of(Message.class);
  }

  @Provide
  Arbitrary<List<ClientRequest>> requests() {
    return RecordArbitraries.of(ClientRequest.class).list().ofMaxSize(10);
  }

  @Provide
  Arbitrary<List<ClientReply>> replies() {
    return Arbitraries.oneOf(RecordArbitraries.of(ClientReply.class)).list().ofMaxSize(10);
  }

  @Example
  @SuppressWarnings("ReferenceEquality") // compares identities
  void smallAppendDoesNotRetainTheMessageThatItSharesWithALargeOne() throws IOException {
    NodeId from = NodeId.of("n1");
    List<Packet> packets = new ArrayList<>();
    for (int size : List.of(10, 60_000)) {
      EntryBatch entries =
          EntryBatch.builder(new EntryId(1, 1), 1, size, 0)
              .add(EntryType.COMMAND, new byte[size])
              .build();
      packets.add(
          new Packet.Raft(1, new Message.AppendEntries(from, 1, 1, EntryId.ZERO, entries, 0)));
    }
    byte[] bytes = drained(PeerBatchCodec.encode(packets));

    List<Boolean> retains = new ArrayList<>();
    for (Packet packet : PeerBatchCodec.decode(bytes, from)) {
      ((Message.AppendEntries) ((Packet.Raft) packet).message())
          .entries()
          .writeTo((array, _, _) -> retains.add(array == bytes));
    }

    assertThat(retains).containsExactly(false, true);
  }

  @Property(tries = 300)
  void packetsRoundTrip(@ForAll("packets") List<Packet> packets) throws IOException {
    byte[] bytes = drained(PeerBatchCodec.encode(packets));

    // The sender comes from the connection and is not encoded in each message.
    for (int i = 0; i < packets.size(); i++) {
      NodeId from =
          packets.get(i) instanceof Packet.Raft raft ? raft.message().from() : NodeId.of("any");
      Packet read = PeerBatchCodec.decode(bytes.clone(), from).get(i);
      assertSame(read, packets.get(i));
    }
  }

  @Property(tries = 500)
  void messagesRoundTrip(@ForAll("messages") Message message) throws IOException {
    Packet packet = new Packet.Raft(3, message);
    byte[] bytes = drained(PeerBatchCodec.encode(List.of(packet)));

    assertSame(PeerBatchCodec.decode(bytes.clone(), message.from()).getFirst(), packet);
    assertThat((long) bytes.length).isLessThanOrEqualTo(PeerBatchCodec.byteLength(packet));
    byte[] generated = PeerBatch.parseFrom(bytes).toByteArray();
    assertSame(PeerBatchCodec.decode(generated, message.from()).getFirst(), packet);
  }

  @Property(tries = 300)
  void requestsRoundTrip(@ForAll("requests") List<ClientRequest> requests) throws IOException {
    byte[] bytes = drained(ClientRequestCodec.encode(requests));

    assertThat(ClientRequestCodec.decode(bytes).requests()).isEqualTo(requests);
    assertThat((long) bytes.length)
        .isLessThanOrEqualTo(requests.stream().mapToLong(ClientRequestCodec::byteLength).sum());
    byte[] generated = ClientBatch.parseFrom(bytes).toByteArray();
    assertThat(ClientRequestCodec.decode(generated).requests()).isEqualTo(requests);
  }

  @Property(tries = 300)
  void repliesRoundTrip(@ForAll("replies") List<ClientReply> replies) throws IOException {
    byte[] bytes = drained(ClientReplyCodec.encode(replies));

    assertThat(ClientReplyCodec.decode(bytes).replies()).isEqualTo(replies);
    assertThat((long) bytes.length)
        .isLessThanOrEqualTo(replies.stream().mapToLong(ClientReplyCodec::byteLength).sum());
    byte[] generated = ReplyBatch.parseFrom(bytes).toByteArray();
    assertThat(ClientReplyCodec.decode(generated).replies()).isEqualTo(replies);
  }

  @Property(tries = 500)
  void corruptInputThrowsOnlyIoException(
      @ForAll("messages") Message message, @ForAll int at, @ForAll byte with, @ForAll boolean cut) {
    byte[] bytes = drained(PeerBatchCodec.encode(List.of(new Packet.Raft(3, message))));
    int place = Math.floorMod(at, bytes.length);
    bytes[place] = with;
    byte[] damaged = cut ? Arrays.copyOf(bytes, place) : bytes;

    try {
      PeerBatchCodec.decode(damaged, message.from());
    } catch (IOException refused) {
      assertThat(refused).hasMessageMatching("(?s).+");
    }
  }

  @Property(tries = 100)
  void outgoingMessageYieldsTheSameBytesThroughReadAndDrainTo(@ForAll("messages") Message message)
      throws IOException {
    Packet packet = new Packet.Raft(3, message);
    OutgoingMessage read = PeerBatchCodec.encode(List.of(packet));
    int announced = read.available();

    assertThat(read.readAllBytes())
        .hasSize(announced)
        .isEqualTo(drained(PeerBatchCodec.encode(List.of(packet))));
    assertThat(read.available()).isZero();
  }

  static byte[] drained(OutgoingMessage outgoing) {
    int announced = outgoing.available();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      assertThat(outgoing.drainTo(out)).isEqualTo(announced);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    assertThat(out.size()).isEqualTo(announced);
    return out.toByteArray();
  }

  static void assertSame(Packet read, Packet written) {
    assertThat(read)
        .usingRecursiveComparison()
        .withEqualsForType(Payload::equals, Payload.class)
        .withEqualsForType(
            (a, b) -> Arrays.equals(TestHost.bytes(a), TestHost.bytes(b)), EntryBatch.class)
        .isEqualTo(written);
  }
}
