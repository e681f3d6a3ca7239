package io.bowline.raft.fuzz;

import static io.bowline.raft.fuzz.FuzzTarget.allowIoException;

import com.google.protobuf.ByteString;
import io.bowline.raft.grpc.internal.wire.ClientReplyCodec;
import io.bowline.raft.grpc.internal.wire.ClientRequestCodec;
import io.bowline.raft.grpc.internal.wire.EncodedBatch;
import io.bowline.raft.grpc.internal.wire.LaneCodec;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.grpc.internal.wire.PeerBatchCodec;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.LaneControl;
import io.bowline.raft.grpc.proto.LaneFrame;
import io.bowline.raft.grpc.proto.PeerBatch;
import io.bowline.raft.grpc.proto.PeerPacket;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageCodec;
import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.host.common.LeaderReport;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.compare.HashReport;
import io.bowline.raft.watch.WatchProtocol;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/// The targets for messages that arrive from the network.
final class MessageTargets {
  private static final NodeId N1 = NodeId.of("n1");
  private static final GroupId GROUP = GroupId.of("g");
  private static final Membership MEMBERS = Membership.of(Member.voter(N1, "h:1"));

  private MessageTargets() {}

  /// Returns the recorded sample of each client message, or of each peer message.
  private static List<byte[]> samples(boolean ofClients) throws IOException {
    Path file = Path.of("../../raft-grpc-transport/transport/src/test/resources/golden/wire-2.txt");
    return new ArrayList<>(
        Files.readAllLines(file).stream()
            .filter(line -> line.contains("Batch of") == ofClients)
            .map(line -> HexFormat.of().parseHex(line, line.indexOf(": ") + 2, line.length()))
            .toList());
  }

  static final class PeerPackets implements FuzzTarget {
    @Override
    public List<byte[]> seeds() throws IOException {
      EntryBatch entries =
          EntryBatch.builder(new EntryId(1, 1), 1, MEMBERS.encode().length, 0)
              .add(EntryType.MEMBERSHIP, MEMBERS.encode())
              .build();
      Message append = new Message.AppendEntries(N1, 1, 1, EntryId.ZERO, entries, 0);
      List<byte[]> seeds = samples(false);
      seeds.add(PeerBatchCodec.encode(List.of(new Packet.Raft(1, append))).readAllBytes());
      return seeds;
    }

    @Override
    public void run(byte[] input) throws Exception {
      allowIoException(() -> PeerBatchCodec.decode(input, N1));
      allowIoException(() -> PeerBatchCodec.decode(withChecksums(input), N1));
    }

    private static byte[] withChecksums(byte[] input) throws IOException {
      PeerBatch.Builder batch = PeerBatch.newBuilder().mergeFrom(input);
      for (PeerPacket.Builder packet : batch.getPacketsBuilderList()) {
        if (packet.hasAppendEntries()) {
          byte[] frames = packet.getAppendEntries().getFrames().toByteArray();
          Checksums.frames(Checksums.littleEndian(frames, 0, frames.length));
          packet.getAppendEntriesBuilder().setFrames(ByteString.copyFrom(frames));
        }
      }
      return batch.build().toByteArray();
    }
  }

  static final class ClientMessages implements FuzzTarget {
    @Override
    public List<byte[]> seeds() throws IOException {
      List<byte[]> seeds = samples(true);
      ClientBatch.Builder shared = ClientBatch.newBuilder();
      for (byte[] batch : seeds) {
        shared.addFrames(LaneFrame.newBuilder().setLane(1).setBatch(ByteString.copyFrom(batch)));
      }
      shared.addFrames(LaneFrame.newBuilder().setControl(LaneControl.getDefaultInstance()));
      seeds.add(shared.build().toByteArray());
      Payload watch = WatchProtocol.encode(new WatchProtocol.Request(1, "topic", Payload.EMPTY));
      seeds.add(ByteString.copyFrom(watch.view()).toByteArray());
      return seeds;
    }

    @Override
    public void run(byte[] input) throws Exception {
      Payload payload = Payload.of(input);
      if (WatchProtocol.isRequest(payload)) {
        WatchProtocol.decode(payload);
      }
      WatchProtocol.topicOf(new ClientReply.Done(0, 0, payload));
      WatchProtocol.answerOf(new ClientReply.Done(0, 0, payload));
      allowIoException(() -> ClientRequestCodec.decode(input));
      allowIoException(() -> ClientReplyCodec.decode(input));
      allowIoException(() -> LaneCodec.decode(input, new BatchDecoder(true)));
      allowIoException(() -> LaneCodec.decode(input, new BatchDecoder(false)));
    }
  }

  private record BatchDecoder(boolean asRequests) implements LaneCodec.Receiver {
    @Override
    public void onBatch(long lane, EncodedBatch batch) throws IOException {
      var _ = asRequests ? ClientRequestCodec.decode(batch) : ClientReplyCodec.decode(batch);
    }

    @Override
    public void onControl(long lane, LaneControl control) {}
  }

  static final class HostMessages implements FuzzTarget {
    @Override
    public List<byte[]> seeds() {
      HostMessage.Nonce nonce = new HostMessage.Nonce(3, 4);
      FoundingId id = new FoundingId(5, 6);
      return Stream.of(
              new HostMessage.ProbeReply(1, 2, false, List.of(4L)),
              new HostMessage.LeadershipReport(
                  true, List.of(new LeaderReport(GROUP, N1, 2, 70, List.of(N1)))),
              new HostMessage.TransferFinished(new HostMessage.StartTransfer(GROUP, 3, N1, N1), 4),
              new HostMessage.Guarded(
                  2, nonce, null, new HostMessage.CreateReplica(1, GROUP, MEMBERS)),
              new HostMessage.Guarded(2, null, null, new HostMessage.DestroyReplica(2, GROUP, id)),
              new HostMessage.Hashes(
                  GROUP,
                  new HashReport(
                      id,
                      new Incarnation(1, 2),
                      3,
                      1,
                      new HashReport.State(4, 5, 6),
                      List.of(new HashReport.Window(7, 8, 9)),
                      new HashReport.Standing(HashReport.Status.SUSPECT, 3))),
              new HostMessage.Reply(2, HostResult.DONE, new HostMessage.Created(id)),
              new HostMessage.MembershipQuery(nonce, false, GROUP),
              new HostMessage.MembershipReport(
                  nonce, GROUP, 2, true, false, "no", 7, MEMBERS, id, true, 9))
          .map(HostMessages::bytes)
          .toList();
    }

    private static byte[] bytes(HostMessage message) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      HostMessageCodec.encode(message).writeTo(out::write);
      return out.toByteArray();
    }

    @Override
    public void run(byte[] input) {
      var _ = HostMessageCodec.decode(Payload.of(input));
    }
  }
}
