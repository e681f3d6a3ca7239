package io.bowline.raft.grpc.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.bowline.raft.grpc.TestHost;
import io.bowline.raft.grpc.proto.AppendReply;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.ClientRequest;
import io.bowline.raft.grpc.proto.GroupHello;
import io.bowline.raft.grpc.proto.Heartbeat;
import io.bowline.raft.grpc.proto.NodeHello;
import io.bowline.raft.grpc.proto.PeerBatch;
import io.bowline.raft.grpc.proto.PeerPacket;
import io.bowline.raft.grpc.proto.PreVote;
import io.bowline.raft.grpc.proto.Refused;
import io.bowline.raft.grpc.proto.ReplyBatch;
import io.bowline.raft.grpc.proto.TermRun;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Checks that the decoders reject out-of-range input and name the field.
class DecoderBoundsTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final Path GOLDEN = Path.of("src/test/resources/golden/wire-2.txt");

  private static byte[] batch(PeerPacket packet) {
    return PeerBatch.newBuilder().addPackets(packet).build().toByteArray();
  }

  private static List<Packet> decode(PeerPacket packet) throws IOException {
    return PeerBatchCodec.decode(batch(packet), N1);
  }

  /// Takes each sample message from the wire format's golden file, sets each uint64 field in turn
  /// to out-of-range values, and expects the decoder to reject it.
  @Test
  void rejectsOutOfRangeValueInEveryNumericField() throws IOException {
    int refused = 0;
    for (String line : Files.readAllLines(GOLDEN)) {
      String name = line.substring(0, line.indexOf(':'));
      byte[] bytes = HexFormat.of().parseHex(line.substring(name.length() + 2));
      Message original =
          name.startsWith("ClientBatch")
              ? ClientBatch.parseFrom(bytes)
              : name.startsWith("ReplyBatch")
                  ? ReplyBatch.parseFrom(bytes)
                  : PeerBatch.parseFrom(bytes);
      for (Message mutated : outOfRangeVariants(original)) {
        assertThatThrownBy(() -> decode(mutated)).as("%s", mutated).isInstanceOf(IOException.class);
        refused++;
      }
    }
    assertThat(refused).isGreaterThan(60);
  }

  @Test
  void rejectsLargeEmbeddedMessagesBeforeParsingThem() {
    UnknownFieldSet.Field large =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(ByteString.copyFrom(new byte[1 << 20]))
            .build();
    UnknownFieldSet unknown = UnknownFieldSet.newBuilder().addField(99, large).build();
    List<Message> batches = new ArrayList<>();
    for (Message.Builder batch :
        List.<Message.Builder>of(ClientBatch.newBuilder(), ReplyBatch.newBuilder())) {
      batches.add(withEmbedded(batch, "hello", unknown));
    }
    for (String field : List.of("greet", "trace")) {
      var request = io.bowline.raft.grpc.proto.ClientRequest.newBuilder().setGroup("g");
      withEmbedded(request, field, unknown);
      batches.add(ClientBatch.newBuilder().addRequests(request).build());
    }
    for (String field : List.of("founded", "members")) {
      var reply = io.bowline.raft.grpc.proto.ClientReply.newBuilder();
      withEmbedded(reply, field, unknown);
      batches.add(ReplyBatch.newBuilder().addReplies(reply).build());
    }

    batches.forEach(
        batch -> assertThatThrownBy(() -> decode(batch)).hasMessageContaining("is over the limit"));
  }

  private static Message withEmbedded(
      Message.Builder parent, String name, UnknownFieldSet content) {
    FieldDescriptor field = parent.getDescriptorForType().findFieldByName(name);
    return parent
        .setField(field, parent.newBuilderForField(field).setUnknownFields(content).build())
        .build();
  }

  private static void decode(Message message) throws IOException {
    if (message instanceof ClientBatch) {
      ClientRequestCodec.decode(message.toByteArray());
    } else if (message instanceof ReplyBatch) {
      ClientReplyCodec.decode(message.toByteArray());
    } else {
      PeerBatchCodec.decode(message.toByteArray(), N1);
    }
  }

  /// Returns copies of the message, each with one field out of range.
  private static List<Message> outOfRangeVariants(Message original) {
    List<Message> mutated = new ArrayList<>();
    for (FieldDescriptor field : original.getDescriptorForType().getFields()) {
      if (field.isRepeated()) {
        for (int i = 0; i < original.getRepeatedFieldCount(field); i++) {
          int at = i;
          if (original.getRepeatedField(field, i) instanceof Message part) {
            outOfRangeVariants(part)
                .forEach(
                    p -> mutated.add(original.toBuilder().setRepeatedField(field, at, p).build()));
          }
        }
      } else if (field.getType() == FieldDescriptor.Type.MESSAGE) {
        if (original.hasField(field)) {
          outOfRangeVariants((Message) original.getField(field))
              .forEach(p -> mutated.add(original.toBuilder().setField(field, p).build()));
        }
      } else if (field.getType() == FieldDescriptor.Type.UINT64
          && (!field.hasPresence() || original.hasField(field))) {
        for (long value : new long[] {1L << 62, Long.MAX_VALUE, -1, Long.MIN_VALUE}) {
          if (isValidated(original)) {
            mutated.add(original.toBuilder().setField(field, value).build());
          }
        }
      }
    }
    return mutated;
  }

  /// Returns whether the decoder is expected to check this message's range. It is false for packets
  /// such as handshakes, whose term field is unused and ignored.
  private static boolean isValidated(Message original) {
    return !(original instanceof PeerPacket packet) || packet.getTerm() != 0;
  }

  @Test
  void acceptsMaximumNumber() throws IOException {
    long max = (1L << 62) - 1;
    PeerPacket packet =
        PeerPacket.newBuilder()
            .setTerm(max)
            .setHeartbeat(Heartbeat.newBuilder().setRound(max).setCommit(max))
            .build();

    assertThat(decode(packet)).singleElement().asString().contains("term=" + max);
  }

  @Test
  void decodingErrorNamesTheInvalidField() {
    PeerPacket packet =
        PeerPacket.newBuilder().setHeartbeat(Heartbeat.newBuilder().setRound(-1)).build();

    assertThatThrownBy(() -> decode(packet))
        .isInstanceOf(IOException.class)
        .hasMessage("round=18446744073709551615 is not below 2^62");
  }

  @Test
  void rejectsMessagesWithTooManyPacketsRequestsOrTermRanges() {
    PeerBatch.Builder packets = PeerBatch.newBuilder();
    ClientBatch.Builder requests = ClientBatch.newBuilder();
    AppendReply.Builder runs = AppendReply.newBuilder();
    for (int i = 0; i <= 4_096; i++) {
      packets.addPackets(PeerPacket.newBuilder().setPreVote(PreVote.getDefaultInstance()));
      requests.addRequests(ClientRequest.newBuilder().setGroup("g").setOpenSession(true));
    }
    for (int i = 0; i <= 64; i++) {
      runs.addRuns(TermRun.getDefaultInstance());
    }
    PeerPacket reply = PeerPacket.newBuilder().setAppendReply(runs).build();

    assertThatThrownBy(() -> PeerBatchCodec.decode(packets.build().toByteArray(), N1))
        .hasMessage("packets per message=4097 is over the limit of 4096");
    assertThatThrownBy(() -> ClientRequestCodec.decode(requests.build().toByteArray()))
        .hasMessage("requests per message=4097 is over the limit of 4096");
    assertThatThrownBy(() -> decode(reply)).hasMessage("runs=65 is over the limit of 64");
  }

  /// An oversized packet must be rejected before it is parsed, because parsing multiplies its size:
  /// an empty `TermRun` takes two bytes on the wire but forty in memory.
  @Test
  void packetSizeIsCheckedBeforeParsing() {
    AppendReply.Builder runs = AppendReply.newBuilder();
    for (int i = 0; i <= 8_192; i++) {
      runs.addRuns(TermRun.getDefaultInstance());
    }
    PeerPacket reply = PeerPacket.newBuilder().setAppendReply(runs).build();

    assertThatThrownBy(() -> decode(reply)).hasMessageContaining("packet bytes");
  }

  @Test
  void rejectsRaftMessageBeforeHello() {
    byte[] early = batch(PeerPacket.newBuilder().setPreVote(PreVote.getDefaultInstance()).build());

    assertThatThrownBy(() -> PeerBatchCodec.decode(early, null))
        .hasMessageContaining("came before the hello");
  }

  @Test
  void namesAndReasonsAreSanitized() throws IOException {
    String flood = "x\n".repeat(1_000_000).substring(0, 100_000);
    PeerPacket hello =
        PeerPacket.newBuilder().setNodeHello(NodeHello.newBuilder().setNode(flood)).build();
    PeerPacket refused =
        PeerPacket.newBuilder().setRefused(Refused.newBuilder().setReason(flood)).build();

    assertThatThrownBy(() -> decode(hello))
        .satisfies(e -> assertThat(e.getMessage()).hasSizeLessThan(200).doesNotContain("\n"));
    if (PeerBatchCodec.decode(batch(refused), N1).getFirst() instanceof Packet.Refused read) {
      assertThat(read.reason()).hasSizeLessThan(600).doesNotContain("\n");
    } else {
      fail("expected a Refused packet");
    }
  }

  @Test
  void rejectsMalformedBootstrapRecord() {
    for (int bytes = 1; bytes < 40; bytes++) {
      GroupHello.Builder hello = GroupHello.newBuilder().setGroup("g").setNumber(1);
      hello.getSelfBuilder().setFounding(1).setRecord(ByteString.copyFrom(new byte[bytes]));
      hello.getSelfBuilder().getStartBuilder().setCounter(1);
      PeerPacket packet = PeerPacket.newBuilder().setGroup(1).setGroupHello(hello).build();

      assertThatThrownBy(() -> decode(packet)).isInstanceOf(IOException.class);
    }
  }

  @Test
  void entriesOfALaterTermThanTheirMessageAreRefused() {
    Packet late =
        new Packet.Raft(
            1,
            new io.bowline.raft.protocol.Message.AppendEntries(
                N1, 4, 1, EntryId.ZERO, TestHost.entries(1, 5, 1, 10), 0));
    byte[] bytes = WireRoundTripProperties.drained(PeerBatchCodec.encode(List.of(late)));

    assertThatThrownBy(() -> PeerBatchCodec.decode(bytes, N1))
        .hasMessage("term of the last frame=5 is over the limit of 4");
  }
}
