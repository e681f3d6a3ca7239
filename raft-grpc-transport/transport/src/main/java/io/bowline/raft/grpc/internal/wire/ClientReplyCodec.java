package io.bowline.raft.grpc.internal.wire;

import static io.bowline.raft.grpc.internal.wire.PeerBatchCodec.tag;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.ClientRefused;
import io.bowline.raft.grpc.proto.MemberAddresses;
import io.bowline.raft.grpc.proto.NotYet;
import io.bowline.raft.grpc.proto.OtherFounding;
import io.bowline.raft.grpc.proto.Overloaded;
import io.bowline.raft.grpc.proto.ReplyBatch;
import io.bowline.raft.grpc.proto.ServerHello;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Encodes and decodes `ReplyBatch` messages. Every command has a reply, so the codec is manual to
/// avoid the allocations of generated code. Rare replies, such as refusals, use generated code.
public final class ClientReplyCodec {
  /// Upper bound on the size of a reply, excluding its payload or text.
  private static final int HEADER_BYTES = 64;

  private static final int REPLY_TAG =
      tag(ReplyBatch.REPLIES_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
  private static final int HELLO_TAG =
      tag(ReplyBatch.HELLO_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);

  private static final int ID = io.bowline.raft.grpc.proto.ClientReply.ID_FIELD_NUMBER;
  private static final int INDEX = io.bowline.raft.grpc.proto.ClientReply.INDEX_FIELD_NUMBER;
  private static final int DONE = io.bowline.raft.grpc.proto.ClientReply.DONE_FIELD_NUMBER;
  private static final int UNKNOWN = io.bowline.raft.grpc.proto.ClientReply.UNKNOWN_FIELD_NUMBER;
  private static final int REPLY_LOST =
      io.bowline.raft.grpc.proto.ClientReply.REPLY_LOST_FIELD_NUMBER;
  private static final int REFUSED = io.bowline.raft.grpc.proto.ClientReply.REFUSED_FIELD_NUMBER;

  private static final int FOUNDED = io.bowline.raft.grpc.proto.ClientReply.FOUNDED_FIELD_NUMBER;
  private static final int MEMBERS = io.bowline.raft.grpc.proto.ClientReply.MEMBERS_FIELD_NUMBER;
  private static final int MAX_COMMAND_BYTES =
      io.bowline.raft.grpc.proto.ClientReply.MAX_COMMAND_BYTES_FIELD_NUMBER;

  /// A refusal's text has no limit, so unknown fields are dropped to bound its decoded size.
  private static final Parser<ClientRefused> REFUSAL_PARSER =
      DiscardUnknownFieldsParser.wrap(ClientRefused.parser());

  /// A decoded batch of replies. `hello` is the server's handshake message, or null if the batch
  /// has none.
  public record Received(@Nullable ServerHello hello, List<ClientReply> replies) {}

  private ClientReplyCodec() {}

  /// Returns an upper bound on the encoded size of a reply.
  public static long byteLength(ClientReply reply) {
    return reply instanceof ClientReply.Done done
        ? (long) HEADER_BYTES + done.reply().length()
        : (long) HEADER_BYTES + length(reply);
  }

  /// Wraps the replies in one message, which is encoded when gRPC writes it.
  public static OutgoingMessage encode(List<ClientReply> replies) {
    long total = 0;
    for (int i = 0; i < replies.size(); i++) {
      total += PeerBatchCodec.fieldLength(length(replies.get(i)));
    }
    return new OutgoingMessage(Math.toIntExact(total)) {
      @Override
      void encode(CodedOutputStream out) throws IOException {
        for (int i = 0; i < replies.size(); i++) {
          ClientReply reply = replies.get(i);
          out.writeUInt32NoTag(REPLY_TAG);
          out.writeUInt32NoTag(length(reply));
          write(out, reply);
        }
      }
    };
  }

  private static int length(ClientReply reply) {
    int id = CodedOutputStream.computeUInt64Size(ID, reply.id());
    return switch (reply) {
      case ClientReply.Done done ->
          id
              + CodedOutputStream.computeUInt64Size(INDEX, done.index())
              + PeerBatchCodec.length(DONE, done.reply());
      case ClientReply.Unknown unknown ->
          id
              + CodedOutputStream.computeStringSize(UNKNOWN, unknown.reason())
              + (unknown.isReplyLost() ? CodedOutputStream.computeBoolSize(REPLY_LOST, true) : 0);
      case ClientReply.Refused refused ->
          id + CodedOutputStream.computeMessageSize(REFUSED, refused(refused));
      case ClientReply.Founded founded ->
          id
              + CodedOutputStream.computeMessageSize(
                  FOUNDED, convertBootstrapId(founded.founding()))
              + (founded.maxCommandBytes() == 0
                  ? 0
                  : CodedOutputStream.computeUInt32Size(
                      MAX_COMMAND_BYTES, founded.maxCommandBytes()));
      case ClientReply.Members members ->
          id + CodedOutputStream.computeMessageSize(MEMBERS, members(members));
    };
  }

  private static MemberAddresses members(ClientReply.Members update) {
    return MemberAddresses.newBuilder()
        .setFounding(convertBootstrapId(update.founding()))
        .setIndex(update.index())
        .addAllAddresses(update.addresses())
        .build();
  }

  private static ClientReply members(MemberAddresses in) throws IOException {
    NetworkInputChecks.atMost(
        "member address count", in.getAddressesCount(), Membership.MAX_MEMBERS);
    return new ClientReply.Members(
        convertBootstrapId(in.getFounding()),
        NetworkInputChecks.number("index", in.getIndex()),
        in.getAddressesList());
  }

  static io.bowline.raft.grpc.proto.FoundingId convertBootstrapId(FoundingId id) {
    return io.bowline.raft.grpc.proto.FoundingId.newBuilder()
        .setHigh(id.high())
        .setLow(id.low())
        .build();
  }

  static FoundingId convertBootstrapId(io.bowline.raft.grpc.proto.FoundingId in) {
    return new FoundingId(in.getHigh(), in.getLow());
  }

  private static void write(CodedOutputStream out, ClientReply reply) throws IOException {
    out.writeUInt64(ID, reply.id());
    switch (reply) {
      case ClientReply.Done done -> {
        out.writeUInt64(INDEX, done.index());
        PeerBatchCodec.write(out, DONE, done.reply());
      }
      case ClientReply.Unknown unknown -> {
        out.writeString(UNKNOWN, unknown.reason());
        if (unknown.isReplyLost()) {
          out.writeBool(REPLY_LOST, true);
        }
      }
      case ClientReply.Refused refused -> out.writeMessage(REFUSED, refused(refused));
      case ClientReply.Founded founded -> {
        out.writeMessage(FOUNDED, convertBootstrapId(founded.founding()));
        if (founded.maxCommandBytes() != 0) {
          out.writeUInt32(MAX_COMMAND_BYTES, founded.maxCommandBytes());
        }
      }
      case ClientReply.Members members -> out.writeMessage(MEMBERS, members(members));
    }
  }

  private static ClientRefused refused(ClientReply.Refused reply) {
    ClientRefused.Builder out = ClientRefused.newBuilder();
    NodeId leader = reply.leader();
    if (leader != null) {
      out.setLeader(leader.value());
    }
    String address = reply.leaderAddress();
    if (address != null) {
      out.setLeaderAddress(address);
    }
    Refusal refusal = reply.refusal();
    switch (refusal) {
      case Refusal.Overloaded over ->
          out.setOverloaded(
              Overloaded.newBuilder()
                  .setLimit(over.limit())
                  .setAllowed(over.allowed())
                  .setNow(over.now()));
      case Refusal.NotLeader _ -> out.setNotLeader(true);
      case Refusal.Overwritten _ -> out.setOverwritten(true);
      case Refusal.DiskFull full -> out.setDiskFull(full.detail());
      case Refusal.TimedOut late -> out.setTimedOut(late.detail());
      case Refusal.SessionExpired expired -> out.setSessionExpired(expired.session());
      case Refusal.Closed closed -> out.setClosed(closed.detail());
      case Refusal.Invalid invalid -> out.setInvalid(invalid.detail());
      case Refusal.NotServed not -> out.setNotServed(not.detail());
      case Refusal.NotFounded not -> out.setNotFounded(not.detail());
      case Refusal.NotYet not ->
          out.setNotYet(NotYet.newBuilder().setIndex(not.index()).setApplied(not.applied()));
      case Refusal.Unconfirmed unconfirmed -> out.setUnconfirmed(unconfirmed.detail());
      case Refusal.OtherFounding other ->
          out.setOtherFounding(
              OtherFounding.newBuilder()
                  .setAsked(convertBootstrapId(other.asked()))
                  .setHere(convertBootstrapId(other.here())));
    }
    return out.build();
  }

  /// Decodes a reply batch. Throws IOException if it is malformed.
  public static Received decode(byte[] bytes) throws IOException {
    return decode(EncodedBatch.of(bytes));
  }

  /// Like [#decode(byte\[\])], for a batch within a larger message.
  public static Received decode(EncodedBatch batch) throws IOException {
    byte[] bytes = batch.array;
    ServerHello hello = null;
    List<ClientReply> replies = new ArrayList<>(1);
    CodedInputStream in = batch.reader;
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        if (tag == REPLY_TAG) {
          NetworkInputChecks.atMost(
              "replies per message", replies.size() + 1L, NetworkInputChecks.MAX_ITEMS);
          replies.add(reply(in, bytes));
        } else if (tag == HELLO_TAG) {
          hello = ServerHello.parseFrom(PeerBatchCodec.embedded(in, "hello bytes"));
        } else {
          in.skipField(tag);
        }
      }
    } catch (IllegalArgumentException e) {
      throw new IOException("malformed reply: " + NetworkInputChecks.sanitize(e), e);
    }
    return new Received(hello, replies);
  }

  private static ClientReply reply(CodedInputStream in, byte[] bytes) throws IOException {
    int limit = in.pushLimit(in.readRawVarint32());
    long id = 0;
    long index = 0;
    int maxCommandBytes = 0;
    Payload done = null;
    String unknown = "the reply type is unknown to this client version";
    boolean isReplyLost = false;
    ClientRefused refused = null;
    MemberAddresses members = null;
    io.bowline.raft.grpc.proto.FoundingId founded = null;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (WireFormat.getTagFieldNumber(tag)) {
        case ID -> id = NetworkInputChecks.number("id", in.readUInt64());
        case INDEX -> index = NetworkInputChecks.number("index", in.readUInt64());
        case DONE -> done = PeerBatchCodec.payload(in, bytes);
        case UNKNOWN -> unknown = in.readString();
        case REPLY_LOST -> isReplyLost = in.readBool();
        case FOUNDED ->
            founded =
                io.bowline.raft.grpc.proto.FoundingId.parseFrom(
                    PeerBatchCodec.embedded(in, "founded bytes"));
        case REFUSED -> refused = REFUSAL_PARSER.parseFrom(in.readByteArray());
        case MAX_COMMAND_BYTES -> maxCommandBytes = in.readUInt32();
        case MEMBERS ->
            members =
                MemberAddresses.parseFrom(
                    PeerBatchCodec.embedded(
                        in, "members bytes", NetworkInputChecks.MAX_HANDSHAKE_BYTES));
        default -> in.skipField(tag);
      }
    }
    in.popLimit(limit);
    if (done != null) {
      return new ClientReply.Done(id, index, done);
    }
    if (members != null) {
      return members(members);
    }
    if (founded != null) {
      return new ClientReply.Founded(id, convertBootstrapId(founded), maxCommandBytes);
    }
    return refused == null
        ? new ClientReply.Unknown(id, unknown, isReplyLost)
        : refused(id, refused);
  }

  private static ClientReply refused(long id, ClientRefused in) throws IOException {
    Refusal refusal =
        switch (in.getRefusalCase()) {
          case OVERLOADED ->
              new Refusal.Overloaded(
                  in.getOverloaded().getLimit(),
                  NetworkInputChecks.number("allowed", in.getOverloaded().getAllowed()),
                  NetworkInputChecks.number("now", in.getOverloaded().getNow()));
          case NOT_LEADER -> new Refusal.NotLeader();
          case OVERWRITTEN -> new Refusal.Overwritten();
          case DISK_FULL -> new Refusal.DiskFull(in.getDiskFull());
          case TIMED_OUT -> new Refusal.TimedOut(in.getTimedOut());
          case SESSION_EXPIRED ->
              new Refusal.SessionExpired(
                  NetworkInputChecks.number("session_expired", in.getSessionExpired()));
          case CLOSED -> new Refusal.Closed(in.getClosed());
          case INVALID -> new Refusal.Invalid(in.getInvalid());
          case NOT_SERVED -> new Refusal.NotServed(in.getNotServed());
          case NOT_FOUNDED -> new Refusal.NotFounded(in.getNotFounded());
          case NOT_YET ->
              new Refusal.NotYet(
                  NetworkInputChecks.number("index", in.getNotYet().getIndex()),
                  NetworkInputChecks.number("applied", in.getNotYet().getApplied()));
          case UNCONFIRMED -> new Refusal.Unconfirmed(in.getUnconfirmed());
          case OTHER_FOUNDING ->
              new Refusal.OtherFounding(
                  convertBootstrapId(in.getOtherFounding().getAsked()),
                  convertBootstrapId(in.getOtherFounding().getHere()));
          case REFUSAL_NOT_SET ->
              new Refusal.Invalid("refused for a reason that this version does not know");
        };
    return new ClientReply.Refused(
        id,
        refusal,
        in.getLeader().isEmpty()
            ? null
            : NodeId.of(NetworkInputChecks.name("leader", in.getLeader())),
        in.getLeaderAddress().isEmpty() ? null : in.getLeaderAddress());
  }
}
