package io.bowline.raft.grpc.internal.wire;

import com.google.protobuf.ByteString;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.GroupAnswer;
import io.bowline.raft.grpc.proto.GroupConfirm;
import io.bowline.raft.grpc.proto.GroupConfirmed;
import io.bowline.raft.grpc.proto.GroupHello;
import io.bowline.raft.grpc.proto.GroupRemoved;
import io.bowline.raft.grpc.proto.GroupTooOld;
import io.bowline.raft.grpc.proto.PeerPacket;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.ReplicaState;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Converts group handshake messages to and from protobuf.
final class HandshakeCodec {
  private HandshakeCodec() {}

  static PacketBody encode(HandshakeMessage message) {
    String group = message.group().value();
    return switch (message) {
      case HandshakeMessage.Hello hello ->
          PacketBody.of(
              PeerPacket.GROUP_HELLO_FIELD_NUMBER,
              GroupHello.newBuilder()
                  .setGroup(group)
                  .setNumber(hello.number())
                  .setSelf(encodeReplica(hello.self()))
                  .setNamed(hello.named())
                  .build());
      case HandshakeMessage.Answer answer -> {
        GroupAnswer.Builder builder =
            GroupAnswer.newBuilder()
                .setGroup(group)
                .setNumber(answer.number())
                .setSelf(encodeReplica(answer.self()))
                .setNamed(answer.named());
        BootId remembered = answer.remembered();
        if (remembered != null) {
          builder.setRemembered(encodeBootId(remembered));
        }
        yield PacketBody.of(PeerPacket.GROUP_ANSWER_FIELD_NUMBER, builder.build());
      }
      case HandshakeMessage.Confirm confirm -> {
        GroupConfirm.Builder builder =
            GroupConfirm.newBuilder().setGroup(group).setNumber(confirm.number());
        BootId remembered = confirm.remembered();
        if (remembered != null) {
          builder.setRemembered(encodeBootId(remembered));
        }
        yield PacketBody.of(PeerPacket.GROUP_CONFIRM_FIELD_NUMBER, builder.build());
      }
      case HandshakeMessage.Confirmed confirmed ->
          PacketBody.of(
              PeerPacket.GROUP_CONFIRMED_FIELD_NUMBER,
              GroupConfirmed.newBuilder().setGroup(group).setNumber(confirmed.number()).build());
      case HandshakeMessage.TooOld old ->
          PacketBody.of(
              PeerPacket.GROUP_TOO_OLD_FIELD_NUMBER,
              GroupTooOld.newBuilder()
                  .setGroup(group)
                  .setNumber(old.number())
                  .setFeatureLevel(old.featureLevel())
                  .setApplicationLevel(old.applicationLevel())
                  .build());
      case HandshakeMessage.Removed removed ->
          PacketBody.of(
              PeerPacket.GROUP_REMOVED_FIELD_NUMBER,
              GroupRemoved.newBuilder()
                  .setGroup(group)
                  .setNumber(removed.number())
                  .setIncarnationHigh(removed.directory().high())
                  .setIncarnationLow(removed.directory().low())
                  .setIndex(removed.index())
                  .build());
    };
  }

  private static io.bowline.raft.grpc.proto.ReplicaState encodeReplica(ReplicaState state) {
    io.bowline.raft.grpc.proto.ReplicaState.Builder out =
        io.bowline.raft.grpc.proto.ReplicaState.newBuilder()
            .setIncarnationHigh(state.incarnation().high())
            .setIncarnationLow(state.incarnation().low())
            .setStart(encodeBootId(state.start()))
            .setFounding(code(state.founding().state()))
            .setListHash(state.listHash())
            .setFeatureLevel(state.featureLevel())
            .setApplicationLevel(state.applicationLevel())
            .setAddress(state.address());
    Membership record = state.founding().record();
    if (record != null) {
      out.setRecord(ByteString.copyFrom(record.encode()));
    }
    return out.build();
  }

  private static io.bowline.raft.grpc.proto.BootId encodeBootId(BootId bootId) {
    return io.bowline.raft.grpc.proto.BootId.newBuilder()
        .setCounter(bootId.counter())
        .setNonce(bootId.nonce())
        .build();
  }

  static HandshakeMessage decode(PacketEnvelope in) throws IOException {
    return switch (in.type) {
      case GROUP_HELLO -> hello(in.parseBody(GroupHello.parser()));
      case GROUP_ANSWER -> answer(in.parseBody(GroupAnswer.parser()));
      case GROUP_CONFIRM -> confirm(in.parseBody(GroupConfirm.parser()));
      case GROUP_CONFIRMED -> confirmed(in.parseBody(GroupConfirmed.parser()));
      case GROUP_TOO_OLD -> tooOld(in.parseBody(GroupTooOld.parser()));
      case GROUP_REMOVED -> removed(in.parseBody(GroupRemoved.parser()));
      default -> throw new IOException("a peer sent an unexpected packet type " + in.type);
    };
  }

  private static HandshakeMessage hello(GroupHello in) throws IOException {
    return new HandshakeMessage.Hello(
        group(in.getGroup()), number(in.getNumber()), read(in.getSelf()), in.getNamed());
  }

  private static HandshakeMessage answer(GroupAnswer in) throws IOException {
    return new HandshakeMessage.Answer(
        group(in.getGroup()),
        number(in.getNumber()),
        read(in.getSelf()),
        in.getNamed(),
        in.hasRemembered() ? read(in.getRemembered()) : null);
  }

  private static HandshakeMessage confirm(GroupConfirm in) throws IOException {
    return new HandshakeMessage.Confirm(
        group(in.getGroup()),
        number(in.getNumber()),
        in.hasRemembered() ? read(in.getRemembered()) : null);
  }

  private static HandshakeMessage confirmed(GroupConfirmed in) throws IOException {
    return new HandshakeMessage.Confirmed(group(in.getGroup()), number(in.getNumber()));
  }

  private static HandshakeMessage tooOld(GroupTooOld in) throws IOException {
    return new HandshakeMessage.TooOld(
        group(in.getGroup()),
        number(in.getNumber()),
        NetworkInputChecks.nonNegativeInt("feature_level", in.getFeatureLevel()),
        NetworkInputChecks.nonNegativeInt("application_level", in.getApplicationLevel()));
  }

  private static HandshakeMessage removed(GroupRemoved in) throws IOException {
    return new HandshakeMessage.Removed(
        group(in.getGroup()),
        number(in.getNumber()),
        new Incarnation(in.getIncarnationHigh(), in.getIncarnationLow()),
        NetworkInputChecks.positive("removal index", in.getIndex()));
  }

  private static GroupId group(String name) throws IOException {
    return GroupId.of(NetworkInputChecks.name("group", name));
  }

  private static long number(long number) throws IOException {
    return NetworkInputChecks.positive("hello number", number);
  }

  private static ReplicaState read(io.bowline.raft.grpc.proto.ReplicaState in) throws IOException {
    return new ReplicaState(
        new Incarnation(in.getIncarnationHigh(), in.getIncarnationLow()),
        read(in.getStart()),
        decodeBootstrapState(in),
        in.getListHash(),
        NetworkInputChecks.nonNegativeInt("feature_level", in.getFeatureLevel()),
        NetworkInputChecks.nonNegativeInt("application_level", in.getApplicationLevel()),
        NetworkInputChecks.sanitize(in.getAddress()));
  }

  /// Decodes a boot ID. Its nonce needs no range check, because it is only compared for equality.
  private static BootId read(io.bowline.raft.grpc.proto.BootId in) throws IOException {
    return new BootId(NetworkInputChecks.positive("boot counter", in.getCounter()), in.getNonce());
  }

  private static int code(Founding.State state) {
    return switch (state) {
      case FRESH -> 0;
      case WRITTEN -> 1;
      case COMPLETE -> 2;
      case JOINING -> 3;
    };
  }

  private static Founding decodeBootstrapState(io.bowline.raft.grpc.proto.ReplicaState in)
      throws IOException {
    Membership record = record(in.getRecord());
    return switch (in.getFounding()) {
      case 0 -> new Founding(Founding.State.FRESH, record);
      case 1 -> new Founding(Founding.State.WRITTEN, record);
      case 2 -> new Founding(Founding.State.COMPLETE, record);
      case 3 -> new Founding(Founding.State.JOINING, record);
      default ->
          throw new IOException(
              "unknown bootstrap state " + Integer.toUnsignedString(in.getFounding()));
    };
  }

  private static @Nullable Membership record(ByteString bytes) throws IOException {
    if (bytes.isEmpty()) {
      return null;
    }
    try {
      Membership record = Membership.decode(bytes.asReadOnlyByteBuffer());
      if (!ByteString.copyFrom(record.encode()).equals(bytes)) {
        throw new IOException("the bootstrap record is not canonically encoded");
      }
      return record;
    } catch (RuntimeException e) {
      throw new IOException("malformed bootstrap record: " + NetworkInputChecks.sanitize(e), e);
    }
  }
}
