package io.bowline.raft.host.common;

import io.bowline.raft.host.common.HostMessage.PlacementState;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.runtime.compare.HashReport;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Encodes a [HostMessage] as a kind byte followed by big-endian fields. Strings have a two-byte
/// length and use modified UTF-8. A final list has no count. The kinds and their fields follow,
/// with sizes in bytes:
///
/// 1. Coalesced heartbeat: ID of the sender's current run, send time, sum of tokens (protocol 37).
/// 2. Heartbeat reply: that ID and time, whether the sums match (1), and otherwise the tokens.
/// 3. Leader report: whether it is for the coordinator (1); per group: ID, leader, term, load (4),
///    successor count (1), successors.
/// 4. Move a leader: group, term, source, target.
/// 5. Move result: the move, then the successor's term or 0.
/// 6. Create a replica: request ID, group, initial membership if any.
/// 7. Destroy a replica: request ID, group, bootstrap ID.
/// 8. Request result: request ID, error text; after a create, 1 (1) and the bootstrap ID if the
///    replica had one already.
/// 9. Guarded request: age in ns (8), flag (1) and optional nonce (16), flag (1) and optional
///    incarnation (16), a message of kind 6 or 7.
/// 10. Challenge: request ID (8), nonce (16), flag (1) and optional incarnation (16).
/// 11. Host address: the sender's address; sent with join requests, and once a second with
///     `rebuildFromPeers`.
/// 12. Membership query: nonce (16), whether to confirm the quorum (1), flag (1) and optional
///     group.
/// 13. Membership report: nonce (16), group, number of reports (4), is leader (1), has quorum (1),
///     error text, index (8), committed membership, bootstrap ID, is placed (1), healing index (8).
/// 14. Replace the sender's replica: nonce (16), group, lost incarnation (16).
/// 15. Check that a replica has bootstrapped: request ID, group, whether it must know a leader (1).
/// 16. Request in progress: request ID, reason.
/// 17. Hashes of a replica: group, bootstrap ID, incarnation (16), ID of its state since the last
///     start or restore (8), application level (4), flag (1) and optional state index (8), version
///     (4) and hash (8); per window of replies: first index, last index, hash; then the sender's
///     standing (protocol 45): 0 (8), status (8), confirmed state ID (8).
/// 18. Autopilot's report: digest, pause count, address, whether it accepts replicas (1), number of
///     leaders (2), the ID and address of each; per applicant: group, incarnation (16), flag (1)
///     and optional bootstrap ID.
/// 19. Invitation to create a replica: group.
/// 20. Find a replica: request ID, digest, group.
/// 21. Placement report: nonce (16), flag (1) and optional echo (16), state (1), number of needed
///     hosts or -1 for all (2), the ID of each; per missed replica: group, incarnation (16).
/// 22. Root report: group, bootstrap ID, is leader (1).
/// 23. Clock request: nonce (16).
/// 24. Clock reply: that nonce (16), wall clock in milliseconds since 1970 (8).
///
/// Kinds 6 and 7 are valid only inside kind 9.
public final class HostMessageCodec {
  /// A status is sent as its index here.
  private static final List<HashReport.Status> STATUSES =
      List.of(HashReport.Status.TRUSTED, HashReport.Status.SUSPECT, HashReport.Status.OUTVOTED);

  /// Ends the windows of a hash report, because no entry has this index.
  private static final long END_OF_WINDOWS = 0;

  /// A state is sent as its index here.
  private static final List<PlacementState> PLACEMENT_STATES =
      List.of(
          PlacementState.OPENING,
          PlacementState.STARTING,
          PlacementState.MISSING_REPLICA,
          PlacementState.LOST_REPLICA,
          PlacementState.READY);

  private HostMessageCodec() {}

  /// Encodes a message.
  public static Payload encode(HostMessage message) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      write(new DataOutputStream(bytes), message);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Payload.of(bytes.toByteArray());
  }

  private static void write(DataOutputStream out, HostMessage message) throws IOException {
    switch (message) {
      case HostMessage.Probe probe ->
          writeHeader(out, 1, probe.bootId(), probe.sentNanos(), probe.digest());
      case HostMessage.ProbeReply answer -> {
        writeHeader(out, 2, answer.bootId(), answer.sentNanos());
        out.writeBoolean(answer.isSame());
        for (long fingerprint : answer.fingerprints()) {
          out.writeLong(fingerprint);
        }
      }
      case HostMessage.LeadershipReport leads -> {
        writeHeader(out, 3);
        out.writeBoolean(leads.isForCoordinator());
        for (LeaderReport report : leads.groups()) {
          write(out, report);
        }
      }
      case HostMessage.StartTransfer move -> {
        writeHeader(out, 4);
        write(out, move);
      }
      case HostMessage.TransferFinished moved -> {
        writeHeader(out, 5);
        write(out, moved.move());
        out.writeLong(moved.nextTerm());
      }
      case HostMessage.CreateReplica create -> {
        writeHeader(out, 6, create.requestId());
        out.writeUTF(create.group().value());
        out.write(create.initial() == null ? new byte[0] : create.initial().encode());
      }
      case HostMessage.DestroyReplica destroy -> {
        writeHeader(out, 7, destroy.requestId());
        out.writeUTF(destroy.group().value());
        writeBootstrapId(out, destroy.bootstrapId());
      }
      case HostMessage.Reply answer -> {
        writeHeader(out, 8, answer.requestId());
        out.writeUTF(answer.result().text());
        HostMessage.Created created = answer.created();
        if (created != null) {
          out.writeByte(1);
          writeBootstrapId(out, created.existingId());
        }
      }
      case HostMessage.Guarded guarded -> {
        writeHeader(out, 9, guarded.ageNanos());
        writeOptionalNonce(out, guarded.nonce());
        writeIncarnation(out, guarded.incarnation());
        write(out, guarded.request());
      }
      case HostMessage.Challenge challenge -> {
        writeHeader(
            out,
            10,
            challenge.requestId(),
            challenge.nonce().bootId(),
            challenge.nonce().issuedNanos());
        writeIncarnation(out, challenge.incarnation());
      }
      case HostMessage.HostAddress announced -> {
        writeHeader(out, 11);
        out.writeUTF(announced.address());
      }
      case HostMessage.MembershipQuery query -> {
        writeHeader(out, 12, query.nonce().bootId(), query.nonce().issuedNanos());
        out.writeBoolean(query.confirmQuorum());
        out.writeBoolean(query.group() != null);
        if (query.group() != null) {
          out.writeUTF(query.group().value());
        }
      }
      case HostMessage.MembershipReport report -> {
        writeHeader(out, 13, report.nonce().bootId(), report.nonce().issuedNanos());
        out.writeUTF(report.group().value());
        out.writeInt(report.groupCount());
        out.writeBoolean(report.isLeader());
        out.writeBoolean(report.hasQuorum());
        out.writeUTF(report.problem());
        out.writeLong(report.index());
        out.write(report.membership().encode());
        writeBootstrapId(out, report.bootstrapId());
        out.writeBoolean(report.isPlaced());
        out.writeLong(report.healingIndex());
      }
      case HostMessage.ReplaceReplica replace -> {
        writeHeader(out, 14, replace.nonce().bootId(), replace.nonce().issuedNanos());
        out.writeUTF(replace.group().value());
        out.writeLong(replace.lost().high());
        out.writeLong(replace.lost().low());
      }
      case HostMessage.CheckReplica check -> {
        writeHeader(out, 15, check.requestId());
        out.writeUTF(check.group().value());
        out.writeBoolean(check.needsLeader());
      }
      case HostMessage.InProgress progress -> {
        writeHeader(out, 16, progress.requestId());
        out.writeUTF(progress.reason());
      }
      case HostMessage.Hashes hashes -> {
        writeHeader(out, 17);
        out.writeUTF(hashes.group().value());
        write(out, hashes.report());
      }
      case HostMessage.HostReport report -> {
        writeHeader(out, 18, report.digest(), report.pauseCount());
        out.writeUTF(report.address());
        out.writeBoolean(report.acceptsReplicas());
        out.writeShort(report.leaders().size());
        for (Map.Entry<NodeId, String> leader : report.leaders().entrySet()) {
          out.writeUTF(leader.getKey().value());
          out.writeUTF(leader.getValue());
        }
        for (HostMessage.Applicant applicant : report.applicants()) {
          out.writeUTF(applicant.group().value());
          out.writeLong(applicant.incarnation().high());
          out.writeLong(applicant.incarnation().low());
          out.writeBoolean(applicant.bootstrapId() != null);
          writeBootstrapId(out, applicant.bootstrapId());
        }
      }
      case HostMessage.ClockRequest(var nonce) ->
          writeHeader(out, 23, nonce.bootId(), nonce.issuedNanos());
      case HostMessage.ClockReply(var nonce, long wallMillis) ->
          writeHeader(out, 24, nonce.bootId(), nonce.issuedNanos(), wallMillis);
      case HostMessage.Invitation invitation -> {
        writeHeader(out, 19);
        out.writeUTF(invitation.group().value());
      }
      case HostMessage.FindReplica find -> {
        writeHeader(out, 20, find.requestId(), find.digest());
        out.writeUTF(find.group().value());
      }
      case HostMessage.PlacementReport report -> {
        writeHeader(out, 21, report.nonce().bootId(), report.nonce().issuedNanos());
        write(out, report);
      }
      case HostMessage.RootReport report -> {
        writeHeader(out, 22);
        out.writeUTF(report.group().value());
        writeBootstrapId(out, report.bootstrapId());
        out.writeBoolean(report.isActive());
      }
    }
  }

  /// Writes nothing for null, so an optional ID must be the last field.
  private static void writeBootstrapId(DataOutputStream out, @Nullable FoundingId id)
      throws IOException {
    if (id != null) {
      out.writeLong(id.high());
      out.writeLong(id.low());
    }
  }

  private static void writeOptionalNonce(DataOutputStream out, HostMessage.@Nullable Nonce nonce)
      throws IOException {
    out.writeBoolean(nonce != null);
    if (nonce != null) {
      out.writeLong(nonce.bootId());
      out.writeLong(nonce.issuedNanos());
    }
  }

  private static void writeIncarnation(DataOutputStream out, @Nullable Incarnation incarnation)
      throws IOException {
    out.writeBoolean(incarnation != null);
    if (incarnation != null) {
      out.writeLong(incarnation.high());
      out.writeLong(incarnation.low());
    }
  }

  private static void writeHeader(DataOutputStream out, int kind, long... numbers)
      throws IOException {
    out.writeByte(kind);
    for (long number : numbers) {
      out.writeLong(number);
    }
  }

  private static void write(DataOutputStream out, HostMessage.StartTransfer move)
      throws IOException {
    out.writeUTF(move.group().value());
    out.writeLong(move.term());
    out.writeUTF(move.from().value());
    out.writeUTF(move.to().value());
  }

  private static void write(DataOutputStream out, HostMessage.PlacementReport report)
      throws IOException {
    writeOptionalNonce(out, report.echo());
    out.writeByte(PLACEMENT_STATES.indexOf(report.state()));
    Set<NodeId> needed = report.neededHosts();
    out.writeShort(needed == null ? -1 : needed.size());
    for (NodeId host : needed == null ? Set.<NodeId>of() : needed) {
      out.writeUTF(host.value());
    }
    for (HostMessage.MissedReplica missed : report.missed()) {
      out.writeUTF(missed.group().value());
      out.writeLong(missed.incarnation().high());
      out.writeLong(missed.incarnation().low());
    }
  }

  private static void write(DataOutputStream out, HashReport report) throws IOException {
    writeBootstrapId(out, report.bootstrapId());
    out.writeLong(report.sender().high());
    out.writeLong(report.sender().low());
    out.writeLong(report.stateId());
    out.writeInt(report.applicationLevel());
    HashReport.State state = report.state();
    out.writeBoolean(state != null);
    if (state != null) {
      out.writeLong(state.index());
      out.writeInt(state.version());
      out.writeLong(state.hash());
    }
    for (HashReport.Window window : report.windows()) {
      out.writeLong(window.firstIndex());
      out.writeLong(window.lastIndex());
      out.writeLong(window.hash());
    }
    out.writeLong(END_OF_WINDOWS);
    out.writeLong(STATUSES.indexOf(report.standing().status()));
    out.writeLong(report.standing().confirmedStateId());
  }

  private static void write(DataOutputStream out, LeaderReport report) throws IOException {
    out.writeUTF(report.group().value());
    out.writeUTF(report.leader().value());
    out.writeLong(report.term());
    out.writeInt(report.load());
    out.writeByte(report.successors().size());
    for (NodeId successor : report.successors()) {
      out.writeUTF(successor.value());
    }
  }

  /// Decodes a message. Returns null if it is malformed or of an unknown kind, such as one from a
  /// newer version.
  public static @Nullable HostMessage decode(Payload message) {
    byte[] bytes = new byte[message.length()];
    message.view().get(bytes);
    try {
      return read(new DataInputStream(new ByteArrayInputStream(bytes)));
    } catch (IOException | IllegalArgumentException _) {
      return null;
    }
  }

  private static @Nullable HostMessage read(DataInputStream in) throws IOException {
    int kind = in.readByte();
    return switch (kind) {
      case 1 -> new HostMessage.Probe(in.readLong(), in.readLong(), in.readLong());
      case 2 ->
          new HostMessage.ProbeReply(
              in.readLong(), in.readLong(), in.readBoolean(), readFingerprints(in));
      case 3 -> new HostMessage.LeadershipReport(in.readBoolean(), groups(in));
      case 4 -> move(in);
      case 5 -> new HostMessage.TransferFinished(move(in), in.readLong());
      case 8 ->
          new HostMessage.Reply(
              in.readLong(),
              HostResult.parse(in.readUTF()),
              in.read() == 1 ? new HostMessage.Created(optionalBootstrapId(in)) : null);
      case 9 ->
          new HostMessage.Guarded(
              in.readLong(),
              in.readBoolean() ? nonce(in) : null,
              incarnation(in),
              request(in.readByte(), in));
      case 10 -> new HostMessage.Challenge(in.readLong(), nonce(in), incarnation(in));
      case 11 -> new HostMessage.HostAddress(in.readUTF());
      case 12 ->
          new HostMessage.MembershipQuery(
              nonce(in), in.readBoolean(), in.readBoolean() ? GroupId.of(in.readUTF()) : null);
      case 13 -> report(in);
      case 14 ->
          new HostMessage.ReplaceReplica(
              nonce(in), GroupId.of(in.readUTF()), new Incarnation(in.readLong(), in.readLong()));
      case 15 ->
          new HostMessage.CheckReplica(in.readLong(), GroupId.of(in.readUTF()), in.readBoolean());
      case 16 -> new HostMessage.InProgress(in.readLong(), in.readUTF());
      case 17 -> new HostMessage.Hashes(GroupId.of(in.readUTF()), hashReport(in));
      case 18 -> hostReport(in);
      case 23 -> new HostMessage.ClockRequest(nonce(in));
      case 24 -> new HostMessage.ClockReply(nonce(in), in.readLong());
      case 19 -> new HostMessage.Invitation(GroupId.of(in.readUTF()));
      case 20 -> findReplica(in);
      case 21 -> placementReport(in);
      case 22 ->
          new HostMessage.RootReport(
              GroupId.of(in.readUTF()),
              new FoundingId(in.readLong(), in.readLong()),
              in.readBoolean());
      default -> null;
    };
  }

  private static HostMessage placementReport(DataInputStream in) throws IOException {
    HostMessage.Nonce nonce = nonce(in);
    HostMessage.Nonce echo = in.readBoolean() ? nonce(in) : null;
    int state = in.readUnsignedByte();
    if (state >= PLACEMENT_STATES.size()) {
      throw new IOException("unknown placement state " + state);
    }
    int count = in.readShort();
    Set<NodeId> needed = new TreeSet<>();
    for (int i = 0; i < count; i++) {
      needed.add(NodeId.of(in.readUTF()));
    }
    List<HostMessage.MissedReplica> missed = new ArrayList<>();
    while (in.available() > 0 && missed.size() < HostMessage.PlacementReport.MAX_MISSED) {
      missed.add(
          new HostMessage.MissedReplica(
              GroupId.of(in.readUTF()), new Incarnation(in.readLong(), in.readLong())));
    }
    return new HostMessage.PlacementReport(
        nonce, echo, PLACEMENT_STATES.get(state), count < 0 ? null : needed, missed);
  }

  private static HostMessage findReplica(DataInputStream in) throws IOException {
    long requestId = in.readLong();
    long digest = in.readLong();
    return new HostMessage.FindReplica(requestId, GroupId.of(in.readUTF()), digest);
  }

  private static HostMessage hostReport(DataInputStream in) throws IOException {
    long digest = in.readLong();
    long pauseCount = in.readLong();
    String address = in.readUTF();
    boolean acceptsReplicas = in.readBoolean();
    Map<NodeId, String> leaders = new TreeMap<>();
    for (int left = in.readShort(); left > 0; left--) {
      leaders.put(NodeId.of(in.readUTF()), in.readUTF());
    }
    List<HostMessage.Applicant> applicants = new ArrayList<>();
    while (in.available() > 0 && applicants.size() < HostMessage.HostReport.MAX_APPLICANTS) {
      applicants.add(
          new HostMessage.Applicant(
              GroupId.of(in.readUTF()),
              new Incarnation(in.readLong(), in.readLong()),
              in.readBoolean() ? new FoundingId(in.readLong(), in.readLong()) : null));
    }
    return new HostMessage.HostReport(
        address, digest, pauseCount, acceptsReplicas, leaders, applicants);
  }

  private static HostMessage.MembershipReport report(DataInputStream in) throws IOException {
    return new HostMessage.MembershipReport(
        nonce(in),
        GroupId.of(in.readUTF()),
        in.readInt(),
        in.readBoolean(),
        in.readBoolean(),
        in.readUTF(),
        in.readLong(),
        membership(in),
        new FoundingId(in.readLong(), in.readLong()),
        in.readBoolean(),
        in.readLong());
  }

  private static HashReport hashReport(DataInputStream in) throws IOException {
    return new HashReport(
        new FoundingId(in.readLong(), in.readLong()),
        new Incarnation(in.readLong(), in.readLong()),
        in.readLong(),
        in.readInt(),
        in.readBoolean() ? new HashReport.State(in.readLong(), in.readInt(), in.readLong()) : null,
        windows(in),
        standing(in));
  }

  private static List<HashReport.Window> windows(DataInputStream in) throws IOException {
    List<HashReport.Window> windows = new ArrayList<>();
    for (long first = in.readLong(); first != END_OF_WINDOWS; first = in.readLong()) {
      windows.add(new HashReport.Window(first, in.readLong(), in.readLong()));
    }
    return windows;
  }

  /// A status of a later release counts as outvoted.
  private static HashReport.Standing standing(DataInputStream in) throws IOException {
    long code = in.readLong();
    return new HashReport.Standing(
        code >= 0 && code < STATUSES.size() ? STATUSES.get((int) code) : HashReport.Status.OUTVOTED,
        in.readLong());
  }

  /// Reads a membership that other fields may follow. It has no length prefix.
  private static Membership membership(DataInputStream in) throws IOException {
    in.mark(Integer.MAX_VALUE);
    Membership membership = Membership.decode(ByteBuffer.wrap(in.readAllBytes()));
    in.reset();
    in.skipNBytes(membership.encode().length);
    return membership;
  }

  private static @Nullable FoundingId optionalBootstrapId(DataInputStream in) throws IOException {
    return in.available() == 0 ? null : new FoundingId(in.readLong(), in.readLong());
  }

  private static HostMessage.Request request(int kind, DataInputStream in) throws IOException {
    return switch (kind) {
      case 6 ->
          new HostMessage.CreateReplica(
              in.readLong(),
              GroupId.of(in.readUTF()),
              in.available() == 0 ? null : Membership.decode(ByteBuffer.wrap(in.readAllBytes())));
      case 7 ->
          new HostMessage.DestroyReplica(
              in.readLong(),
              GroupId.of(in.readUTF()),
              new FoundingId(in.readLong(), in.readLong()));
      default ->
          throw new IOException(
              "message kind " + kind + " is not a request to create or destroy a replica");
    };
  }

  private static HostMessage.Nonce nonce(DataInputStream in) throws IOException {
    return new HostMessage.Nonce(in.readLong(), in.readLong());
  }

  private static @Nullable Incarnation incarnation(DataInputStream in) throws IOException {
    return in.readBoolean() ? new Incarnation(in.readLong(), in.readLong()) : null;
  }

  private static List<Long> readFingerprints(DataInputStream in) throws IOException {
    List<Long> fingerprints = new ArrayList<>();
    while (in.available() > 0) {
      fingerprints.add(in.readLong());
    }
    return fingerprints;
  }

  private static HostMessage.StartTransfer move(DataInputStream in) throws IOException {
    return new HostMessage.StartTransfer(
        GroupId.of(in.readUTF()), in.readLong(), NodeId.of(in.readUTF()), NodeId.of(in.readUTF()));
  }

  private static List<LeaderReport> groups(DataInputStream in) throws IOException {
    List<LeaderReport> groups = new ArrayList<>();
    while (in.available() > 0) {
      groups.add(
          new LeaderReport(
              GroupId.of(in.readUTF()),
              NodeId.of(in.readUTF()),
              in.readLong(),
              in.readInt(),
              successors(in)));
    }
    return groups;
  }

  private static List<NodeId> successors(DataInputStream in) throws IOException {
    List<NodeId> successors = new ArrayList<>();
    for (int left = in.readByte(); left > 0; left--) {
      successors.add(NodeId.of(in.readUTF()));
    }
    return successors;
  }
}
