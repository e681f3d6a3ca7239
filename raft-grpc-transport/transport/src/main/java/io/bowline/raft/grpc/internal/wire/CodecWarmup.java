package io.bowline.raft.grpc.internal.wire;

import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.ClientHello;
import io.bowline.raft.grpc.proto.ReplyBatch;
import io.bowline.raft.grpc.proto.ServerHello;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/// Loads the codec classes for messages that a follower first sees during failover: votes, client
/// requests and refusals. Loading them takes longer than an election and would extend the outage.
public final class CodecWarmup {
  private static final AtomicBoolean DONE = new AtomicBoolean();
  private static final NodeId NODE = NodeId.of("rehearsal");
  private static final GroupId GROUP = GroupId.of("rehearsal");
  private static final FoundingId BOOTSTRAP_ID = new FoundingId(1, 1);
  private static final Payload PAYLOAD = Payload.of(new byte[1]);

  private CodecWarmup() {}

  /// Encodes and decodes sample messages in memory, once per JVM.
  public static void runOnce() throws IOException {
    if (!DONE.compareAndSet(false, true)) {
      return;
    }
    PeerBatchCodec.decode(PeerBatchCodec.encode(election()).readAllBytes(), NODE);
    ClientRequestCodec.decode(
        ClientBatch.newBuilder().setHello(ClientHello.newBuilder()).build().toByteArray());
    ClientRequestCodec.decode(ClientRequestCodec.encode(requests()).readAllBytes());
    ClientReplyCodec.decode(
        ReplyBatch.newBuilder().setHello(ServerHello.newBuilder()).build().toByteArray());
    ClientReplyCodec.decode(ClientReplyCodec.encode(replies()).readAllBytes());
  }

  private static List<Packet> election() {
    EntryId last = new EntryId(1, 1);
    return Stream.of(
            new Message.Release(NODE, 1),
            new Message.ReleaseReply(NODE, 1),
            new Message.TimeoutNow(NODE, 1),
            new Message.PreVote(NODE, 2, last),
            new Message.PreVoteReply(NODE, 2, true),
            new Message.RequestVote(NODE, 2, last, false),
            new Message.VoteReply(NODE, 2, true))
        .<Packet>map(message -> new Packet.Raft(1, message))
        .toList();
  }

  private static List<ClientRequest> requests() {
    SessionHeader session = new SessionHeader(1, new SessionKey(1, 1), 1, 1);
    return List.of(
        new ClientRequest.Greet(1, GROUP, 1, BOOTSTRAP_ID),
        new ClientRequest.Command(2, GROUP, 1, session, PAYLOAD),
        new ClientRequest.Query(3, GROUP, 1, PAYLOAD));
  }

  private static List<ClientReply> replies() {
    String address = "localhost:1";
    return List.of(
        new ClientReply.Founded(1, BOOTSTRAP_ID),
        new ClientReply.Members(BOOTSTRAP_ID, 1, List.of(address)),
        new ClientReply.Done(2, 1, PAYLOAD),
        new ClientReply.Refused(3, new Refusal.NotLeader(), NODE, address));
  }
}
