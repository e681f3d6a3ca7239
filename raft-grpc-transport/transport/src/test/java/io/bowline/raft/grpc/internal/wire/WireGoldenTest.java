package io.bowline.raft.grpc.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.TestHost;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.TraceContext;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.ReplicaState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Compares one message of each type with the bytes recorded for this protocol version. Later
/// releases must write and read the same bytes. `-Dgolden=rewrite` regenerates the file.
class WireGoldenTest {
  private static final Path FILE = Path.of("src/test/resources/golden/wire-2.txt");
  private static final NodeId N1 = NodeId.of("n1");
  private static final GroupId GROUP = GroupId.of("main");
  private static final EntryId LAST = new EntryId(300, 4);
  private static final SessionKey KEY = new SessionKey(-2, 77);
  private static final SessionHeader SESSION = new SessionHeader(17, KEY, 5, 3);
  private static final FoundingId FOUNDING = new FoundingId(-5, 6);

  private static final SnapshotId SNAPSHOT = new SnapshotId(-7, 8);

  private static final Membership RECORD =
      Membership.of(Member.voter(N1, "10.0.0.1:4000").withIncarnation(new Incarnation(-2, 99)))
          .withFeatureLevel(1);

  private static List<Packet> packets() {
    LocalNode node = new LocalNode(ClusterId.of("prod"), N1, 1, 4 << 20);
    BootId remembered = new BootId(11, -5);
    EntryBatch entries =
        EntryBatch.builder(new EntryId(301, 5), 2, 5, 1_000)
            .add(EntryType.NO_OP, new byte[0])
            .add(EntryType.COMMAND, new byte[] {1, 2, 3, 4, 5})
            .build();
    return List.of(
        new Packet.NodeHello(2, node, 2, 0),
        new Packet.Handshake(
            1, new HandshakeMessage.Hello(GROUP, 7, replicaState(Founding.FRESH), false)),
        new Packet.Handshake(
            2,
            new HandshakeMessage.Answer(
                GROUP, 7, replicaState(Founding.complete(RECORD)), false, remembered)),
        new Packet.Handshake(2, new HandshakeMessage.TooOld(GROUP, 7, 2, 3)),
        new Packet.Handshake(1, new HandshakeMessage.Confirm(GROUP, 7, remembered)),
        new Packet.Handshake(2, new HandshakeMessage.Confirmed(GROUP, 7)),
        new Packet.Refused(GROUP, "a stranger", false),
        raft(new Message.PreVote(N1, 6, LAST)),
        raft(new Message.PreVoteReply(N1, 6, true)),
        raft(new Message.RequestVote(N1, 6, LAST, true)),
        raft(new Message.VoteReply(N1, 6, false)),
        raft(new Message.AppendEntries(N1, 6, 2, LAST, entries, 299)),
        raft(
            new Message.AppendReply(
                N1,
                6,
                2,
                false,
                300,
                290,
                List.of(new TermRun(4, 200, 290), new TermRun(3, 1, 199)))),
        raft(new Message.Heartbeat(N1, 6, 2, 1000, 299, 50)),
        raft(new Message.HeartbeatReply(N1, 6, 2, 1000, 298, true, 40, false)),
        raft(
            new Message.SnapshotChunk(
                N1, 6, 2, SNAPSHOT, LAST, 8192, 4096, Payload.of(new byte[] {1, 2, 3}))),
        raft(new Message.SnapshotReply(N1, 6, 2, SNAPSHOT, 4099, 0)),
        raft(new Message.StateLostReply(N1, 6, 2, 4099)),
        raft(new Message.TimeoutNow(N1, 6)),
        raft(new Message.Release(N1, 6)),
        raft(new Message.ReleaseReply(N1, 6)),
        raft(new Message.ReadIndex(N1, 6, 77)),
        raft(new Message.ReadIndexReply(N1, 6, 77, 299)),
        new Packet.Handshake(
            2, new HandshakeMessage.Removed(GROUP, 7, new Incarnation(-2, 99), 300)),
        raft(new Message.Quiesce(N1, 6, 2, 77, 299)),
        raft(new Message.QuiesceReply(N1, 6, 77)),
        new Packet.HostMessage(Payload.of(new byte[] {1, 2, 3})));
  }

  private static ReplicaState replicaState(Founding founding) {
    return new ReplicaState(
        new Incarnation(-2, 99), new BootId(12, -3), founding, -4, 1, 1, "10.0.0.1:4000");
  }

  private static Packet raft(Message message) {
    return new Packet.Raft(1, message);
  }

  private static List<ClientRequest> requests() {
    Payload payload = Payload.of(new byte[] {7, 8});
    return List.of(
        new ClientRequest.Greet(5, GROUP, 5_000, null),
        new ClientRequest.Greet(6, GROUP, 5_000, FOUNDING),
        new ClientRequest.OpenSession(1, GROUP, 5_000, KEY),
        new ClientRequest.Command(2, GROUP, 5_000, SESSION, payload),
        new ClientRequest.Command(12, GROUP, 5_000, SESSION, payload, new TraceContext(-1, 2, 3)),
        new ClientRequest.Query(3, GroupId.of("other"), 5_000, payload),
        new ClientRequest.CloseSession(4, GROUP, 5_000, SESSION),
        new ClientRequest.Query(7, GROUP, 5_000, payload, ReadMode.lease()),
        new ClientRequest.Query(8, GROUP, 5_000, payload, ReadMode.anyMember()),
        new ClientRequest.Query(9, GROUP, 5_000, payload, new ReadMode.AtLeast(FOUNDING, 301)),
        new ClientRequest.Query(10, GROUP, 5_000, payload, new ReadMode.AtMostOld(9_000)));
  }

  private static List<ClientReply> replies() {
    Stream<Refusal> refusals =
        Stream.of(
            new Refusal.Overloaded("maxUncommittedBytes", 64, 65),
            new Refusal.NotLeader(),
            new Refusal.Overwritten(),
            new Refusal.DiskFull("no room"),
            new Refusal.TimedOut("late"),
            new Refusal.SessionExpired(17),
            new Refusal.Closed("gone"),
            new Refusal.Invalid("too large"),
            new Refusal.NotFounded("it waits for n3"),
            new Refusal.NotServed("no such group"),
            new Refusal.OtherFounding(FOUNDING, new FoundingId(7, -8)),
            new Refusal.NotYet(301, 299),
            new Refusal.Unconfirmed("no leader answers"));
    return Stream.<ClientReply>concat(
            Stream.of(
                new ClientReply.Done(1, 301, Payload.of(new byte[] {9})),
                new ClientReply.Founded(4, FOUNDING),
                new ClientReply.Members(FOUNDING, 17, List.of("10.0.0.1:4000", "n2:4000")),
                new ClientReply.Unknown(2, "the leader changed")),
            refusals.map(r -> new ClientReply.Refused(3, r, N1, "10.0.0.1:4000")))
        .toList();
  }

  private static Map<String, OutgoingMessage> samples() {
    Map<String, OutgoingMessage> samples = new LinkedHashMap<>();
    for (Packet packet : packets()) {
      samples.put(name(packet), PeerBatchCodec.encode(List.of(packet)));
    }
    samples.put("ClientBatch of all requests", ClientRequestCodec.encode(requests()));
    samples.put("ReplyBatch of all replies", ClientReplyCodec.encode(replies()));
    return samples;
  }

  private static String name(Packet packet) {
    Object named = packet;
    if (packet instanceof Packet.Raft raft) {
      named = raft.message();
    } else if (packet instanceof Packet.Handshake handshake) {
      named = handshake.message();
    }
    return sampleName(named.getClass());
  }

  /// Returns the label of a type in the golden file, which calls a host message "Word".
  private static String sampleName(Class<?> type) {
    return type == Packet.HostMessage.class ? "Word" : type.getSimpleName();
  }

  private static byte[] golden(String name) throws IOException {
    for (String line : Files.readAllLines(FILE)) {
      if (line.startsWith(name + ": ")) {
        return HexFormat.of().parseHex(line.substring(name.length() + 2));
      }
    }
    throw new AssertionError(FILE + " has no " + name);
  }

  @Test
  void encodingMatchesGoldenFile() throws IOException {
    List<String> lines = new ArrayList<>();
    samples()
        .forEach((name, message) ->
            lines.add(
                name + ": " + HexFormat.of().formatHex(WireRoundTripProperties.drained(message))));
    if ("rewrite".equals(System.getProperty("golden"))) {
      Files.createDirectories(FILE.getParent());
      Files.write(FILE, lines, StandardCharsets.US_ASCII);
    }

    assertThat(lines).isEqualTo(Files.readAllLines(FILE));
  }

  @Test
  void decodesGoldenFile() throws IOException {
    for (Packet packet : packets()) {
      assertThat(PeerBatchCodec.decode(golden(name(packet)), N1))
          .usingRecursiveComparison()
          .withEqualsForType(Payload::equals, Payload.class)
          .withEqualsForType(
              (a, b) -> Arrays.equals(TestHost.bytes(a), TestHost.bytes(b)), EntryBatch.class)
          .isEqualTo(List.of(packet));
    }
    assertThat(ClientRequestCodec.decode(golden("ClientBatch of all requests")).requests())
        .isEqualTo(requests());
    assertThat(ClientReplyCodec.decode(golden("ReplyBatch of all replies")).replies())
        .isEqualTo(replies());
  }

  @Test
  void everyMessageTypeHasAGoldenSample() {
    assertThat(packets().stream().map(WireGoldenTest::name).collect(Collectors.toSet()))
        .containsAll(names(Message.class))
        .containsAll(names(HandshakeMessage.class))
        .containsAll(
            names(Packet.class).stream()
                .filter(name ->
                    !name.equals("Raft") && !name.equals(sampleName(Packet.Handshake.class)))
                .toList());
    assertThat(requests().stream().map(r -> r.getClass().getSimpleName()))
        .containsAll(names(ClientRequest.class));
    assertThat(
            requests().stream()
                .filter(ClientRequest.Query.class::isInstance)
                .map(r -> ((ClientRequest.Query) r).mode().getClass().getSimpleName()))
        .containsAll(names(ReadMode.class));
    assertThat(replies().stream().map(r -> r.getClass().getSimpleName()))
        .containsAll(names(ClientReply.class));
    assertThat(
            replies().stream()
                .filter(ClientReply.Refused.class::isInstance)
                .map(r -> ((ClientReply.Refused) r).refusal().getClass().getSimpleName()))
        .containsAll(names(Refusal.class));
  }

  private static Set<String> names(Class<?> sealed) {
    return Arrays.stream(sealed.getPermittedSubclasses())
        .map(WireGoldenTest::sampleName)
        .collect(Collectors.toSet());
  }

  @Test
  void unknownFieldsAreSkipped() throws IOException {
    // a packet with the unknown field 99
    byte[] unknownBody = HexFormat.of().parseHex("0a07080110069a0600");
    // a batch with the unknown field 98
    byte[] unknownField = HexFormat.of().parseHex("9206021234");

    assertThat(PeerBatchCodec.decode(unknownBody, N1)).isEmpty();
    assertThat(PeerBatchCodec.decode(unknownField, N1)).isEmpty();
    assertThat(ClientRequestCodec.decode(unknownField).requests()).isEmpty();
    assertThat(ClientReplyCodec.decode(unknownField).replies()).isEmpty();
  }
}
