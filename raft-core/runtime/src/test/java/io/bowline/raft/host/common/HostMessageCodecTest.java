package io.bowline.raft.host.common;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.runtime.compare.HashReport;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HostMessageCodecTest {
  private static final GroupId GROUP = GroupId.of("g");
  private static final NodeId N1 = NodeId.of("n1");
  private static final HostMessage.StartTransfer MOVE =
      new HostMessage.StartTransfer(GROUP, 3, N1, NodeId.of("n2"));
  private static final HostMessage.Nonce NONCE = new HostMessage.Nonce(3, 4);
  private static final HostMessage GUARDED =
      new HostMessage.Guarded(
          2, NONCE, new Incarnation(5, 6), new HostMessage.CreateReplica(1, GROUP, null));
  private static final HostMessage CHALLENGE = new HostMessage.Challenge(1, NONCE, null);
  private static final HostMessage PLACEMENT =
      new HostMessage.PlacementReport(
          NONCE,
          new HostMessage.Nonce(7, 8),
          HostMessage.PlacementState.READY,
          Set.of(N1),
          List.of(new HostMessage.MissedReplica(GROUP, new Incarnation(5, 6))));
  private static final List<HostMessage> ALL =
      List.of(
          new HostMessage.Probe(1, -2, 3),
          new HostMessage.ProbeReply(1, 2, false, List.of(4L, -5L)),
          new HostMessage.LeadershipReport(
              true, List.of(new LeaderReport(GROUP, N1, 2, 70, List.of(MOVE.to())))),
          MOVE,
          new HostMessage.TransferFinished(MOVE, 4),
          new HostMessage.Guarded(
              0,
              null,
              null,
              new HostMessage.CreateReplica(1, GROUP, Membership.of(Member.voter(N1, "h:1")))),
          GUARDED,
          new HostMessage.Guarded(
              0, null, null, new HostMessage.DestroyReplica(2, GROUP, new FoundingId(5, 6))),
          CHALLENGE,
          new HostMessage.HostAddress("h:1"),
          new HostMessage.MembershipQuery(NONCE, true, null),
          new HostMessage.MembershipQuery(NONCE, false, GROUP),
          new HostMessage.MembershipReport(
              NONCE,
              GROUP,
              2,
              true,
              false,
              "no",
              7,
              Membership.of(Member.voter(N1, "h:1")),
              new FoundingId(5, 6),
              false,
              9),
          new HostMessage.CheckReplica(1, GROUP, true),
          hashes(null, 0),
          hashes(new HashReport.State(8, -1, 9), HashReport.MAX_WINDOWS),
          new HostMessage.InProgress(1, "closing"),
          new HostMessage.Reply(2, HostResult.DONE, new HostMessage.Created(null)),
          new HostMessage.Reply(2, HostResult.DONE, new HostMessage.Created(new FoundingId(5, 6))),
          new HostMessage.ReplaceReplica(NONCE, GROUP, new Incarnation(5, 6)),
          new HostMessage.HostReport(
              "host:1",
              7,
              3,
              true,
              Map.of(N1, "host:2"),
              List.of(
                  new HostMessage.Applicant(GROUP, new Incarnation(5, 6), null),
                  new HostMessage.Applicant(GROUP, new Incarnation(5, 6), new FoundingId(1, 2)))),
          new HostMessage.PlacementReport(
              NONCE, null, HostMessage.PlacementState.OPENING, null, List.of()),
          PLACEMENT,
          new HostMessage.Invitation(GROUP),
          new HostMessage.ClockRequest(NONCE),
          new HostMessage.ClockReply(NONCE, -5),
          new HostMessage.RootReport(GROUP, new FoundingId(1, 2), true),
          new HostMessage.FindReplica(4, GROUP, 7),
          new HostMessage.Reply(2, HostResult.failed("no")));

  private static HostMessage hashes(HashReport.@Nullable State state, int windows) {
    return new HostMessage.Hashes(
        GROUP,
        new HashReport(
            new FoundingId(1, 2),
            new Incarnation(3, 4),
            5,
            6,
            state,
            Collections.nCopies(windows, new HashReport.Window(10, 11, 12)),
            new HashReport.Standing(HashReport.Status.SUSPECT, 13)));
  }

  private static byte[] bytes(HostMessage message) {
    ByteBuffer view = HostMessageCodec.encode(message).view();
    byte[] bytes = new byte[view.remaining()];
    view.get(bytes);
    return bytes;
  }

  @Test
  void everyMessageKindRoundTrips() {
    Stream<HostMessage> guarded =
        ALL.stream()
            .filter(HostMessage.Guarded.class::isInstance)
            .map(message -> ((HostMessage.Guarded) message).request());
    assertThat(Stream.concat(ALL.stream(), guarded).map(Object::getClass).distinct())
        .hasSameSizeAs(
            Stream.of(HostMessage.class, HostMessage.Request.class, HostMessage.Replacement.class)
                .flatMap(type -> Stream.of(type.getPermittedSubclasses()))
                .filter(Class::isRecord)
                .toList());
    ALL.forEach(message ->
        assertThat(HostMessageCodec.decode(HostMessageCodec.encode(message))).isEqualTo(message));
  }

  @Test
  void hashesMatchDocumentedEncoding() {
    assertThat(HexFormat.of().formatHex(bytes(hashes(new HashReport.State(7, 8, 9), 1))))
        .isEqualTo(
            "11000167%016x%016x%016x%016x%016x%08x01%016x%08x%016x%016x%016x%016x"
                + "%016x%016x%016x",
            1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 0, 1, 13);
  }

  @Test
  void placementReportMatchesDocumentedEncoding() {
    assertThat(HexFormat.of().formatHex(bytes(PLACEMENT)))
        .isEqualTo("15%016x%016x01%016x%016x04000100026e31000167%016x%016x", 3, 4, 7, 8, 5, 6);
  }

  @Test
  void hashesWithTooManyWindowsAreDropped() {
    byte[] full = bytes(hashes(null, HashReport.MAX_WINDOWS));
    byte[] longer = Arrays.copyOf(full, full.length + 24);
    System.arraycopy(full, full.length - 48, longer, full.length - 24, 48);

    assertThat(HostMessageCodec.decode(Payload.of(longer))).isNull();
  }

  @Test
  void hashesWithoutAStandingAreDropped() {
    byte[] whole = bytes(hashes(null, 1));

    assertThat(HostMessageCodec.decode(Payload.of(whole, 0, whole.length - 24))).isNull();
  }

  @Test
  void transferMessageMatchesDocumentedEncoding() {
    assertThat(HexFormat.of().formatHex(bytes(MOVE)))
        .isEqualTo("04" + "000167" + "0000000000000003" + "00026e31" + "00026e32");
  }

  @Test
  void wireFormatOfReplicaRequestAndNonceChallengeIsUnchanged() {
    String nonce = "0000000000000003" + "0000000000000004";
    String incarnation = "0000000000000005" + "0000000000000006";
    String join = "06" + "0000000000000001" + "000167";
    assertThat(HexFormat.of().formatHex(bytes(GUARDED)))
        .isEqualTo("09" + "0000000000000002" + "01" + nonce + "01" + incarnation + join);
    assertThat(HexFormat.of().formatHex(bytes(CHALLENGE)))
        .isEqualTo("0a" + "0000000000000001" + nonce + "00");
  }

  @Test
  void bootstrapIdsKeepTheirPlaceOnTheWire() {
    FoundingId id = new FoundingId(5, 6);
    Membership members = Membership.of(Member.voter(N1, "h:1"));
    HostMessage report =
        new HostMessage.MembershipReport(NONCE, GROUP, 1, true, true, "", 7, members, id, false, 9);

    assertThat(HexFormat.of().formatHex(bytes(report)))
        .endsWith(
            HexFormat.of().formatHex(members.encode())
                + "0000000000000005"
                + "0000000000000006"
                + "00"
                + "0000000000000009");
    assertThat(
            HexFormat.of()
                .formatHex(
                    bytes(new HostMessage.Reply(2, HostResult.DONE, new HostMessage.Created(id)))))
        .isEqualTo(
            "08" + "0000000000000002" + "0000" + "01" + "0000000000000005" + "0000000000000006");
  }

  @Test
  void resultsKeepTheirTextsOnTheWire() {
    Map.of(
            "", HostResult.DONE,
            "refused: a", HostResult.refused("a"),
            "stale request: b", HostResult.stale("b"),
            "c", HostResult.failed("c"))
        .forEach((text, result) -> {
          HostMessage reply = new HostMessage.Reply(2, result);
          assertThat(HexFormat.of().formatHex(bytes(reply)))
              .isEqualTo(
                  "08%016x%04x%s",
                  2, text.length(), HexFormat.of().formatHex(text.getBytes(UTF_8)));
          assertThat(HostMessageCodec.decode(HostMessageCodec.encode(reply))).isEqualTo(reply);
        });
  }

  @Test
  void exceptionWithAnEmptyMessageIsNotSentAsSuccess() {
    assertThat(HostResult.failed(new IllegalStateException("")).text())
        .contains("IllegalStateException");
  }

  @Test
  void decodeNeverThrowsOnCorruptInput() {
    Random random = new Random(1);
    for (int i = 0; i < 50_000; i++) {
      byte[] bytes = bytes(ALL.get(i % ALL.size()));
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      Payload corrupted =
          Payload.of(bytes, 0, random.nextBoolean() ? bytes.length : random.nextInt(bytes.length));
      assertThatCode(() -> HostMessageCodec.decode(corrupted)).doesNotThrowAnyException();
    }
  }
}
