package io.bowline.raft.grpc.internal.wire;

import static io.bowline.raft.grpc.internal.net.NetworkInputChecks.nonNegativeInt;
import static io.bowline.raft.grpc.internal.net.NetworkInputChecks.number;
import static io.bowline.raft.grpc.internal.wire.PeerBatchCodec.requireSender;

import com.google.protobuf.ByteString;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.AppendReply;
import io.bowline.raft.grpc.proto.Heartbeat;
import io.bowline.raft.grpc.proto.HeartbeatReply;
import io.bowline.raft.grpc.proto.NodeHello;
import io.bowline.raft.grpc.proto.PeerPacket;
import io.bowline.raft.grpc.proto.PreVote;
import io.bowline.raft.grpc.proto.PreVoteReply;
import io.bowline.raft.grpc.proto.ReadIndex;
import io.bowline.raft.grpc.proto.ReadIndexReply;
import io.bowline.raft.grpc.proto.Refused;
import io.bowline.raft.grpc.proto.Release;
import io.bowline.raft.grpc.proto.ReleaseReply;
import io.bowline.raft.grpc.proto.RequestVote;
import io.bowline.raft.grpc.proto.Rest;
import io.bowline.raft.grpc.proto.RestReply;
import io.bowline.raft.grpc.proto.TimeoutNow;
import io.bowline.raft.grpc.proto.VoteReply;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.TermRun;
import io.bowline.raft.transport.GroupWord;
import io.bowline.raft.transport.LocalNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts between {@link Packet} and {@code PeerPacket}. AppendEntries and snapshot messages have
 * their own codecs.
 */
public final class PacketCodec {
  private PacketCodec() {}

  public static PeerPacket encode(Packet packet) {
    PeerPacket.Builder out = PeerPacket.newBuilder();
    if (packet instanceof Packet.Raft raft) {
      out.setGroup(raft.group()).setTerm(raft.message().term());
      body(out, raft.message());
    } else if (packet instanceof Packet.NodeHello hello) {
      out.setNodeHello(nodeHello(hello));
    } else if (packet instanceof Packet.HostMessage content) {
      out.setHostWord(ByteString.copyFrom(content.bytes().view()));
    } else if (packet instanceof Packet.Handshake handshake) {
      out.setGroup(handshake.number());
      HandshakeCodec.encode(out, handshake.message());
    } else if (packet instanceof Packet.Refused refused) {
      GroupId group = refused.group();
      out.setRefused(
          Refused.newBuilder()
              .setGroup(group == null ? "" : group.value())
              .setReason(refused.reason())
              .setNotServed(refused.notServed()));
    } else {
      throw new AssertionError("cannot encode " + packet);
    }
    return out.build();
  }

  private static void body(PeerPacket.Builder out, Message message) {
    if (message instanceof Message.AppendReply reply) {
      out.setAppendReply(appendReply(reply));
    } else if (message instanceof Message.Heartbeat beat) {
      out.setHeartbeat(
          Heartbeat.newBuilder()
              .setSession(beat.replication())
              .setRound(beat.round())
              .setCommit(beat.commit())
              .setLeaseNanos(beat.leaseNanos()));
    } else if (message instanceof Message.HeartbeatReply reply) {
      out.setHeartbeatReply(
          HeartbeatReply.newBuilder()
              .setSession(reply.replication())
              .setRound(reply.round())
              .setApplied(reply.applied())
              .setFull(reply.full())
              .setDeclinesLeadership(reply.declinesLeadership())
              .setPromisedNanos(reply.promisedNanos()));
    } else if (message instanceof Message.PreVote request) {
      out.setPreVote(
          PreVote.newBuilder()
              .setLastIndex(request.last().index())
              .setLastTerm(request.last().term()));
    } else if (message instanceof Message.PreVoteReply reply) {
      out.setPreVoteReply(PreVoteReply.newBuilder().setGranted(reply.granted()));
    } else if (message instanceof Message.RequestVote request) {
      out.setRequestVote(
          RequestVote.newBuilder()
              .setLastIndex(request.last().index())
              .setLastTerm(request.last().term())
              .setTransfer(request.transfer()));
    } else if (message instanceof Message.VoteReply reply) {
      out.setVoteReply(VoteReply.newBuilder().setGranted(reply.granted()));
    } else if (message instanceof Message.TimeoutNow) {
      out.setTimeoutNow(TimeoutNow.getDefaultInstance());
    } else if (message instanceof Message.ReadIndex request) {
      out.setReadIndex(ReadIndex.newBuilder().setQuestion(request.question()));
    } else if (message instanceof Message.ReadIndexReply reply) {
      out.setReadIndexReply(
          ReadIndexReply.newBuilder().setQuestion(reply.question()).setIndex(reply.index()));
    } else if (message instanceof Message.Rest rest) {
      out.setRest(
          Rest.newBuilder()
              .setSession(rest.replication())
              .setRound(rest.round())
              .setCommit(rest.commit()));
    } else if (message instanceof Message.RestReply reply) {
      out.setRestReply(RestReply.newBuilder().setRound(reply.round()));
    } else if (message instanceof Message.Release) {
      out.setRelease(Release.getDefaultInstance());
    } else if (message instanceof Message.ReleaseReply) {
      out.setReleaseReply(ReleaseReply.getDefaultInstance());
    } else {
      throw new AssertionError("cannot encode " + message);
    }
  }

  private static NodeHello nodeHello(Packet.NodeHello hello) {
    LocalNode node = hello.node();
    return NodeHello.newBuilder()
        .setProtocol(hello.protocol())
        .setCluster(node.cluster().value())
        .setNode(node.node().value())
        .setFeatureLevel(node.featureLevel())
        .setMaxMessageBytes(node.maxMessageBytes())
        .setConnection(hello.connection())
        .build();
  }

  private static AppendReply appendReply(Message.AppendReply reply) {
    AppendReply.Builder out =
        AppendReply.newBuilder()
            .setSession(reply.replication())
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

  /** Decodes a packet. Returns {@code null} if its body type is unknown to this version. */
  static @Nullable Packet decode(PeerPacket in, @Nullable NodeId from) throws IOException {
    try {
      return switch (in.getBodyCase()) {
        case NODE_HELLO -> nodeHello(in.getNodeHello());
        case GROUP_HELLO -> handshake(in, HandshakeCodec.hello(in.getGroupHello()));
        case GROUP_ANSWER -> handshake(in, HandshakeCodec.answer(in.getGroupAnswer()));
        case GROUP_CONFIRM -> handshake(in, HandshakeCodec.confirm(in.getGroupConfirm()));
        case GROUP_CONFIRMED -> handshake(in, HandshakeCodec.confirmed(in.getGroupConfirmed()));
        case GROUP_TOO_OLD -> handshake(in, HandshakeCodec.tooOld(in.getGroupTooOld()));
        case GROUP_REMOVED -> handshake(in, HandshakeCodec.removed(in.getGroupRemoved()));
        case REFUSED -> refused(in.getRefused());
        case HOST_WORD -> new Packet.HostMessage(Payload.of(in.getHostWord().toByteArray()));
        case BODY_NOT_SET -> null;
        default -> new Packet.Raft(in.getGroup(), message(in, requireSender(from)));
      };
    } catch (IllegalArgumentException e) {
      throw new IOException("malformed packet: " + NetworkInputChecks.sanitize(e), e);
    }
  }

  private static Packet nodeHello(NodeHello in) throws IOException {
    LocalNode node =
        new LocalNode(
            ClusterId.of(NetworkInputChecks.name("cluster", in.getCluster())),
            NodeId.of(NetworkInputChecks.name("node", in.getNode())),
            nonNegativeInt("feature_level", in.getFeatureLevel()),
            nonNegativeInt("max_message_bytes", in.getMaxMessageBytes()));
    return new Packet.NodeHello(in.getProtocol(), node, in.getConnection());
  }

  private static Packet handshake(PeerPacket in, GroupWord content) throws IOException {
    if (in.getGroup() <= 0 || in.getGroup() > NetworkInputChecks.MAX_GROUPS) {
      throw new IOException(
          "a peer sent a group number out of range: " + Integer.toUnsignedString(in.getGroup()));
    }
    return new Packet.Handshake(in.getGroup(), content);
  }

  private static Packet refused(Refused in) throws IOException {
    GroupId group =
        in.getGroup().isEmpty()
            ? null
            : GroupId.of(NetworkInputChecks.name("group", in.getGroup()));
    return new Packet.Refused(
        group, NetworkInputChecks.sanitize(in.getReason()), in.getNotServed());
  }

  private static Message message(PeerPacket in, NodeId from) throws IOException {
    long term = number("term", in.getTerm());
    return switch (in.getBodyCase()) {
      case APPEND_REPLY -> appendReply(in.getAppendReply(), from, term);
      case HEARTBEAT -> heartbeat(in.getHeartbeat(), from, term);
      case HEARTBEAT_REPLY ->
          new Message.HeartbeatReply(
              from,
              term,
              nonNegativeInt("replication", in.getHeartbeatReply().getSession()),
              number("round", in.getHeartbeatReply().getRound()),
              number("applied", in.getHeartbeatReply().getApplied()),
              in.getHeartbeatReply().getFull(),
              number("promised_nanos", in.getHeartbeatReply().getPromisedNanos()),
              in.getHeartbeatReply().getDeclinesLeadership());
      case READ_INDEX ->
          new Message.ReadIndex(from, term, number("question", in.getReadIndex().getQuestion()));
      case READ_INDEX_REPLY ->
          new Message.ReadIndexReply(
              from,
              term,
              number("question", in.getReadIndexReply().getQuestion()),
              number("index", in.getReadIndexReply().getIndex()));
      case REST ->
          new Message.Rest(
              from,
              term,
              nonNegativeInt("replication", in.getRest().getSession()),
              number("round", in.getRest().getRound()),
              number("commit", in.getRest().getCommit()));
      case REST_REPLY ->
          new Message.RestReply(from, term, number("round", in.getRestReply().getRound()));
      case RELEASE -> new Message.Release(from, term);
      case RELEASE_REPLY -> new Message.ReleaseReply(from, term);
      case TIMEOUT_NOW -> new Message.TimeoutNow(from, term);
      case PRE_VOTE ->
          new Message.PreVote(
              from, term, id(in.getPreVote().getLastIndex(), in.getPreVote().getLastTerm()));
      case PRE_VOTE_REPLY ->
          new Message.PreVoteReply(from, term, in.getPreVoteReply().getGranted());
      case REQUEST_VOTE ->
          new Message.RequestVote(
              from,
              term,
              id(in.getRequestVote().getLastIndex(), in.getRequestVote().getLastTerm()),
              in.getRequestVote().getTransfer());
      case VOTE_REPLY -> new Message.VoteReply(from, term, in.getVoteReply().getGranted());
      default -> throw new IOException("a peer sent an unexpected packet type " + in.getBodyCase());
    };
  }

  private static EntryId id(long index, long term) throws IOException {
    return new EntryId(number("last_index", index), number("last_term", term));
  }

  private static Message heartbeat(Heartbeat in, NodeId from, long term) throws IOException {
    return new Message.Heartbeat(
        from,
        term,
        nonNegativeInt("replication", in.getSession()),
        number("round", in.getRound()),
        number("commit", in.getCommit()),
        number("lease_nanos", in.getLeaseNanos()));
  }

  private static Message appendReply(AppendReply in, NodeId from, long term) throws IOException {
    NetworkInputChecks.atMost("runs", in.getRunsCount(), NetworkInputChecks.MAX_TERM_RUNS);
    List<TermRun> runs = new ArrayList<>(in.getRunsCount());
    for (io.bowline.raft.grpc.proto.TermRun run : in.getRunsList()) {
      runs.add(
          new TermRun(
              number("runs.term", run.getTerm()),
              number("runs.first", run.getFirst()),
              number("runs.last", run.getLast())));
    }
    return new Message.AppendReply(
        from,
        term,
        nonNegativeInt("replication", in.getSession()),
        in.getMatched(),
        number("match_index", in.getMatchIndex()),
        number("last_index", in.getLastIndex()),
        List.copyOf(runs));
  }
}
