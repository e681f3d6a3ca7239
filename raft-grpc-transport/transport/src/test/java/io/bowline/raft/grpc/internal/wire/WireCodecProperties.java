package io.bowline.raft.grpc.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.sun.management.ThreadMXBean;
import io.bowline.raft.grpc.WireCodec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.HandshakeMessage;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/// Checks the exported encoding. The plugins example runs it on a class path without Netty.
class WireCodecProperties {
  private static final NodeId N1 = NodeId.of("n1");
  private static final GroupId GROUP = GroupId.of("group");
  private static final List<Decoder> DECODERS =
      List.of(
          bytes -> WireCodec.decodeMessage(N1, bytes),
          WireCodec::decodeHandshake,
          WireCodec::decodeRequests,
          WireCodec::decodeReplies);

  private interface Decoder {
    void decode(byte[] bytes) throws IOException;
  }

  @Provide
  Arbitrary<Message> messages() {
    return RecordArbitraries.of(Message.class);
  }

  @Provide
  Arbitrary<HandshakeMessage> handshakes() {
    return RecordArbitraries.of(HandshakeMessage.class);
  }

  @Provide
  Arbitrary<List<ClientRequest>> requests() {
    return RecordArbitraries.of(ClientRequest.class).list().ofMinSize(1).ofMaxSize(4);
  }

  @Provide
  Arbitrary<List<ClientReply>> replies() {
    return RecordArbitraries.of(ClientReply.class).list().ofMinSize(1).ofMaxSize(4);
  }

  @Provide
  Arbitrary<byte[]> encodings() {
    return Arbitraries.oneOf(
        messages().map(WireCodec::encode),
        handshakes().map(WireCodec::encode),
        requests().map(WireCodec::encodeRequests),
        replies().map(WireCodec::encodeReplies));
  }

  @Property(tries = 300)
  void messageRoundTripsUnlessItIsInconsistent(@ForAll("messages") Message message)
      throws IOException {
    byte[] bytes = WireCodec.encode(message);

    if (message.problem() == null) {
      Message decoded = WireCodec.decodeMessage(message.from(), bytes);
      WireRoundTripProperties.assertSame(new Packet.Raft(1, decoded), new Packet.Raft(1, message));
    } else {
      assertThatIOException()
          .isThrownBy(() -> WireCodec.decodeMessage(message.from(), bytes))
          .withMessageContaining(message.problem());
    }
  }

  @Property(tries = 100)
  void handshakesRequestsAndRepliesRoundTrip(
      @ForAll("handshakes") HandshakeMessage handshake,
      @ForAll("requests") List<ClientRequest> requests,
      @ForAll("replies") List<ClientReply> replies)
      throws IOException {
    assertThat(WireCodec.decodeHandshake(WireCodec.encode(handshake))).isEqualTo(handshake);
    assertThat(WireCodec.decodeRequests(WireCodec.encodeRequests(requests))).isEqualTo(requests);
    assertThat(WireCodec.decodeReplies(WireCodec.encodeReplies(replies))).isEqualTo(replies);
  }

  /// Overwrites part of an encoding with a varint that claims a length of 1 GiB, or with noise.
  @Property(tries = 1_000)
  void corruptBytesThrowOnlyIoExceptionAndAllocateLittle(
      @ForAll("encodings") byte[] bytes, @ForAll int at, @ForAll byte noise, @ForAll boolean huge) {
    byte[] patch = huge ? HexFormat.of().parseHex("8080808004") : new byte[] {noise};
    byte[] corrupt = bytes.clone();
    int offset = Math.floorMod(at, bytes.length);
    System.arraycopy(patch, 0, corrupt, offset, Math.min(patch.length, bytes.length - offset));
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    for (Decoder decoder : DECODERS) {
      try {
        decoder.decode(corrupt);
      } catch (IOException expected) {
        assertThat(expected).hasMessageMatching("(?s).+");
      }
    }

    // The margin covers class loading.
    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(64 << 20);
  }

  @Property(tries = 100)
  void truncatedMessageIsRejected(@ForAll("messages") Message message, @ForAll int at) {
    byte[] bytes = WireCodec.encode(message);
    byte[] truncated = Arrays.copyOf(bytes, Math.floorMod(at, bytes.length));

    assertThatIOException().isThrownBy(() -> WireCodec.decodeMessage(N1, truncated));
  }

  @Example
  void bytesOfAnotherKindAreRejected() {
    byte[] handshake = WireCodec.encode(new HandshakeMessage.Confirmed(GROUP, 1));
    byte[] message = WireCodec.encode(new Message.TimeoutNow(N1, 1));

    assertThatIOException()
        .isThrownBy(() -> WireCodec.decodeMessage(N1, handshake))
        .withMessageContaining("not one Raft message");
    assertThatIOException().isThrownBy(() -> WireCodec.decodeHandshake(message));
  }

  @Example
  void messageOfALaterReleaseDecodesAsNull() throws IOException {
    byte[] packetWithEmptyField100 = HexFormat.of().parseHex("0a03a20600");

    assertThat(WireCodec.decodeMessage(N1, packetWithEmptyField100)).isNull();
    assertThat(WireCodec.decodeHandshake(packetWithEmptyField100)).isNull();
  }

  @Example
  void batchThatNoDecoderAcceptsIsNotEncoded() throws IOException {
    ClientRequest request = new ClientRequest.Query(1, GROUP, 1, Payload.EMPTY);
    ClientReply reply = new ClientReply.Done(1, 1, Payload.EMPTY);
    int max = WireCodec.MAX_BATCH_ITEMS;

    assertThat(WireCodec.decodeReplies(WireCodec.encodeReplies(Collections.nCopies(max, reply))))
        .hasSize(max);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> WireCodec.encodeReplies(Collections.nCopies(max + 1, reply)))
        .withMessageContaining("4097 items");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> WireCodec.encodeRequests(Collections.nCopies(max + 1, request)));
  }

  @Example
  void oversizedInputIsRejected() {
    byte[] oversized = new byte[WireCodec.MAX_BYTES + 1];

    for (Decoder decoder : DECODERS) {
      assertThatIOException()
          .isThrownBy(() -> decoder.decode(oversized))
          .withMessageContaining("over the limit");
    }
  }
}
