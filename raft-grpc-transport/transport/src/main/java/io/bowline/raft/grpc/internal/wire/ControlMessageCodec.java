package io.bowline.raft.grpc.internal.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.AppendReply;
import io.bowline.raft.grpc.proto.Heartbeat;
import io.bowline.raft.grpc.proto.HeartbeatReply;
import io.bowline.raft.grpc.proto.PeerPacket;
import io.bowline.raft.grpc.proto.PreVote;
import io.bowline.raft.grpc.proto.PreVoteReply;
import io.bowline.raft.grpc.proto.Quiesce;
import io.bowline.raft.grpc.proto.QuiesceReply;
import io.bowline.raft.grpc.proto.ReadIndex;
import io.bowline.raft.grpc.proto.ReadIndexReply;
import io.bowline.raft.grpc.proto.RequestVote;
import io.bowline.raft.grpc.proto.VoteReply;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.TermRun;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Encodes and decodes the Raft messages that carry neither entries nor snapshot data. Their fields
/// are all varints, except for the term ranges in a rejection, so one loop serves every type.
final class ControlMessageCodec {
  private ControlMessageCodec() {}

  static PacketBody encode(Message message) {
    return switch (message) {
      case Message.AppendReply reply when !reply.runs().isEmpty() ->
          PacketBody.of(PeerPacket.APPEND_REPLY_FIELD_NUMBER, withRuns(reply));
      case Message.AppendReply reply ->
          new Body(PeerPacket.APPEND_REPLY_FIELD_NUMBER)
              .set(AppendReply.REPLICATION_FIELD_NUMBER, reply.replication())
              .set(AppendReply.MATCHED_FIELD_NUMBER, reply.matched())
              .set(AppendReply.MATCH_INDEX_FIELD_NUMBER, reply.matchIndex())
              .set(AppendReply.LAST_INDEX_FIELD_NUMBER, reply.lastIndex());
      case Message.Heartbeat heartbeat ->
          new Body(PeerPacket.HEARTBEAT_FIELD_NUMBER)
              .set(Heartbeat.REPLICATION_FIELD_NUMBER, heartbeat.replication())
              .set(Heartbeat.ROUND_FIELD_NUMBER, heartbeat.round())
              .set(Heartbeat.COMMIT_FIELD_NUMBER, heartbeat.commit())
              .set(Heartbeat.LEASE_NANOS_FIELD_NUMBER, heartbeat.leaseNanos());
      case Message.HeartbeatReply reply ->
          new Body(PeerPacket.HEARTBEAT_REPLY_FIELD_NUMBER)
              .set(HeartbeatReply.REPLICATION_FIELD_NUMBER, reply.replication())
              .set(HeartbeatReply.ROUND_FIELD_NUMBER, reply.round())
              .set(HeartbeatReply.APPLIED_FIELD_NUMBER, reply.applied())
              .set(HeartbeatReply.FULL_FIELD_NUMBER, reply.full())
              .set(HeartbeatReply.PROMISED_NANOS_FIELD_NUMBER, reply.promisedNanos())
              .set(HeartbeatReply.DECLINES_LEADERSHIP_FIELD_NUMBER, reply.declinesLeadership());
      case Message.ReadIndex request ->
          new Body(PeerPacket.READ_INDEX_FIELD_NUMBER)
              .set(ReadIndex.QUESTION_FIELD_NUMBER, request.question());
      case Message.ReadIndexReply reply ->
          new Body(PeerPacket.READ_INDEX_REPLY_FIELD_NUMBER)
              .set(ReadIndexReply.QUESTION_FIELD_NUMBER, reply.question())
              .set(ReadIndexReply.INDEX_FIELD_NUMBER, reply.index());
      case Message.Quiesce offer ->
          new Body(PeerPacket.QUIESCE_FIELD_NUMBER)
              .set(Quiesce.REPLICATION_FIELD_NUMBER, offer.replication())
              .set(Quiesce.ROUND_FIELD_NUMBER, offer.round())
              .set(Quiesce.COMMIT_FIELD_NUMBER, offer.commit());
      case Message.QuiesceReply reply ->
          new Body(PeerPacket.QUIESCE_REPLY_FIELD_NUMBER)
              .set(QuiesceReply.ROUND_FIELD_NUMBER, reply.round());
      case Message.PreVote request ->
          new Body(PeerPacket.PRE_VOTE_FIELD_NUMBER)
              .set(PreVote.LAST_INDEX_FIELD_NUMBER, request.last().index())
              .set(PreVote.LAST_TERM_FIELD_NUMBER, request.last().term());
      case Message.PreVoteReply reply ->
          new Body(PeerPacket.PRE_VOTE_REPLY_FIELD_NUMBER)
              .set(PreVoteReply.GRANTED_FIELD_NUMBER, reply.granted());
      case Message.RequestVote request ->
          new Body(PeerPacket.REQUEST_VOTE_FIELD_NUMBER)
              .set(RequestVote.LAST_INDEX_FIELD_NUMBER, request.last().index())
              .set(RequestVote.LAST_TERM_FIELD_NUMBER, request.last().term())
              .set(RequestVote.TRANSFER_FIELD_NUMBER, request.transfer());
      case Message.VoteReply reply ->
          new Body(PeerPacket.VOTE_REPLY_FIELD_NUMBER)
              .set(VoteReply.GRANTED_FIELD_NUMBER, reply.granted());
      case Message.TimeoutNow _ -> new Body(PeerPacket.TIMEOUT_NOW_FIELD_NUMBER);
      case Message.Release _ -> new Body(PeerPacket.RELEASE_FIELD_NUMBER);
      case Message.ReleaseReply _ -> new Body(PeerPacket.RELEASE_REPLY_FIELD_NUMBER);
      case Message.AppendEntries _,
          Message.SnapshotChunk _,
          Message.SnapshotReply _,
          Message.StateLostReply _ ->
          throw new AssertionError("another codec encodes " + message);
    };
  }

  private static AppendReply withRuns(Message.AppendReply reply) {
    AppendReply.Builder out =
        AppendReply.newBuilder()
            .setReplication(reply.replication())
            .setMatched(reply.matched())
            .setMatchIndex(reply.matchIndex())
            .setLastIndex(reply.lastIndex());
    for (TermRun run : reply.runs()) {
      out.addRuns(
          io.bowline.raft.grpc.proto.TermRun.newBuilder()
              .setTerm(run.term())
              .setFirst(run.first())
              .setLast(run.last()));
    }
    return out.build();
  }

  static Message decode(PacketEnvelope in, NodeId from) throws IOException {
    Body body = new Body(in.type.getNumber());
    body.readFrom(in.bodyReader());
    return switch (in.type) {
      case APPEND_REPLY ->
          new Message.AppendReply(
              from,
              in.term,
              body.replication(AppendReply.REPLICATION_FIELD_NUMBER),
              body.flag(AppendReply.MATCHED_FIELD_NUMBER),
              body.number("match_index", AppendReply.MATCH_INDEX_FIELD_NUMBER),
              body.number("last_index", AppendReply.LAST_INDEX_FIELD_NUMBER),
              body.hasOtherFields ? decodeRuns(in) : List.of());
      case HEARTBEAT ->
          new Message.Heartbeat(
              from,
              in.term,
              body.replication(Heartbeat.REPLICATION_FIELD_NUMBER),
              body.number("round", Heartbeat.ROUND_FIELD_NUMBER),
              body.number("commit", Heartbeat.COMMIT_FIELD_NUMBER),
              body.number("lease_nanos", Heartbeat.LEASE_NANOS_FIELD_NUMBER));
      case HEARTBEAT_REPLY ->
          new Message.HeartbeatReply(
              from,
              in.term,
              body.replication(HeartbeatReply.REPLICATION_FIELD_NUMBER),
              body.number("round", HeartbeatReply.ROUND_FIELD_NUMBER),
              body.number("applied", HeartbeatReply.APPLIED_FIELD_NUMBER),
              body.flag(HeartbeatReply.FULL_FIELD_NUMBER),
              body.number("promised_nanos", HeartbeatReply.PROMISED_NANOS_FIELD_NUMBER),
              body.flag(HeartbeatReply.DECLINES_LEADERSHIP_FIELD_NUMBER));
      case READ_INDEX ->
          new Message.ReadIndex(
              from, in.term, body.number("question", ReadIndex.QUESTION_FIELD_NUMBER));
      case READ_INDEX_REPLY ->
          new Message.ReadIndexReply(
              from,
              in.term,
              body.number("question", ReadIndexReply.QUESTION_FIELD_NUMBER),
              body.number("index", ReadIndexReply.INDEX_FIELD_NUMBER));
      case QUIESCE ->
          new Message.Quiesce(
              from,
              in.term,
              body.replication(Quiesce.REPLICATION_FIELD_NUMBER),
              body.number("round", Quiesce.ROUND_FIELD_NUMBER),
              body.number("commit", Quiesce.COMMIT_FIELD_NUMBER));
      case QUIESCE_REPLY ->
          new Message.QuiesceReply(
              from, in.term, body.number("round", QuiesceReply.ROUND_FIELD_NUMBER));
      case PRE_VOTE ->
          new Message.PreVote(
              from,
              in.term,
              new EntryId(
                  body.number("last_index", PreVote.LAST_INDEX_FIELD_NUMBER),
                  body.number("last_term", PreVote.LAST_TERM_FIELD_NUMBER)));
      case PRE_VOTE_REPLY ->
          new Message.PreVoteReply(from, in.term, body.flag(PreVoteReply.GRANTED_FIELD_NUMBER));
      case REQUEST_VOTE ->
          new Message.RequestVote(
              from,
              in.term,
              new EntryId(
                  body.number("last_index", RequestVote.LAST_INDEX_FIELD_NUMBER),
                  body.number("last_term", RequestVote.LAST_TERM_FIELD_NUMBER)),
              body.flag(RequestVote.TRANSFER_FIELD_NUMBER));
      case VOTE_REPLY ->
          new Message.VoteReply(from, in.term, body.flag(VoteReply.GRANTED_FIELD_NUMBER));
      case TIMEOUT_NOW -> new Message.TimeoutNow(from, in.term);
      case RELEASE -> new Message.Release(from, in.term);
      case RELEASE_REPLY -> new Message.ReleaseReply(from, in.term);
      default -> throw new IOException("a peer sent an unexpected packet type " + in.type);
    };
  }

  private static List<TermRun> decodeRuns(PacketEnvelope in) throws IOException {
    AppendReply reply = in.parseBody(AppendReply.parser());
    NetworkInputChecks.atMost("runs", reply.getRunsCount(), NetworkInputChecks.MAX_TERM_RUNS);
    List<TermRun> runs = new ArrayList<>(reply.getRunsCount());
    for (io.bowline.raft.grpc.proto.TermRun run : reply.getRunsList()) {
      runs.add(
          new TermRun(
              NetworkInputChecks.number("runs.term", run.getTerm()),
              NetworkInputChecks.number("runs.first", run.getFirst()),
              NetworkInputChecks.number("runs.last", run.getLast())));
    }
    return List.copyOf(runs);
  }

  /// The varint fields of one message, by field number. As in proto3, zeros are not sent.
  private static final class Body implements PacketBody {
    private static final int MAX_FIELD = HeartbeatReply.DECLINES_LEADERSHIP_FIELD_NUMBER;

    private final int packetField;
    private final long[] values = new long[MAX_FIELD + 1];
    private boolean hasOtherFields;

    Body(int packetField) {
      this.packetField = packetField;
    }

    Body set(int field, long value) {
      values[field] = value;
      return this;
    }

    Body set(int field, boolean value) {
      return set(field, value ? 1 : 0);
    }

    long number(String name, int field) throws IOException {
      return NetworkInputChecks.number(name, values[field]);
    }

    int replication(int field) throws IOException {
      return NetworkInputChecks.nonNegativeInt("replication", (int) values[field]);
    }

    boolean flag(int field) {
      return values[field] != 0;
    }

    void readFrom(CodedInputStream in) throws IOException {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        int field = WireFormat.getTagFieldNumber(tag);
        if (field <= MAX_FIELD && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_VARINT) {
          values[field] = in.readUInt64();
        } else {
          hasOtherFields = true;
          in.skipField(tag);
        }
      }
    }

    @Override
    public int field() {
      return packetField;
    }

    @Override
    public int byteLength() {
      int length = 0;
      for (int field = 1; field < values.length; field++) {
        if (values[field] != 0) {
          length += CodedOutputStream.computeUInt64Size(field, values[field]);
        }
      }
      return length;
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      for (int field = 1; field < values.length; field++) {
        if (values[field] != 0) {
          out.writeUInt64(field, values[field]);
        }
      }
    }
  }
}
