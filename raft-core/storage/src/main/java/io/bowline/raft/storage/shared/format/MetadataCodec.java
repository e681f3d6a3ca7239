package io.bowline.raft.storage.shared.format;

import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.Identity;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Encodes and decodes the shared log's metadata records (durability.md, host-directory rule F4).
public final class MetadataCodec {
  private static final List<Founding.State> STATES =
      List.of(
          Founding.State.FRESH,
          Founding.State.WRITTEN,
          Founding.State.COMPLETE,
          Founding.State.JOINING);

  /// Records where a group's log starts, as the ID and timestamp of the entry just before its first
  /// one. The timestamp is used only while the log is empty.
  public record LogStart(EntryId before, long time) {}

  private MetadataCodec() {}

  public static byte[] encode(Identity identity) {
    Membership record = identity.founding().record();
    String fence = identity.fence();
    List<byte[]> parts =
        List.of(
            utf8(identity.group().value()),
            identity.list().encode(),
            record == null ? new byte[0] : record.encode(),
            utf8(fence == null ? "" : fence));
    // Forced recoveries come last, where releases that do not know them ignore them.
    byte[] recoveries =
        longs(
            identity.past().recoveries().stream()
                .flatMapToLong(one ->
                    LongStream.of(
                        one.from().high(),
                        one.from().low(),
                        one.entry().index(),
                        one.entry().term()))
                .toArray());
    byte[] bytes =
        new byte[2 + recoveries.length + parts.stream().mapToInt(part -> 4 + part.length).sum()];
    ByteBuffer out = wrap(bytes);
    out.put((byte) STATES.indexOf(identity.founding().state()))
        .put((byte) (identity.past().joined() ? 1 : 0));
    parts.forEach(part -> out.putInt(part.length).put(part));
    out.put(recoveries);
    return bytes;
  }

  public static Identity identity(
      byte[] content, SharedLogManifest manifest, Incarnation incarnation) {
    ByteBuffer in = wrap(content);
    Founding.State state = STATES.get(in.get());
    boolean joined = in.get() == 1;
    GroupId group = GroupId.of(text(part(in)));
    Membership list = Membership.decode(part(in));
    ByteBuffer record = part(in);
    Founding founding =
        new Founding(state, record.hasRemaining() ? Membership.decode(record) : null);
    String fence = text(part(in));
    List<Identity.Recovered> recoveries = new ArrayList<>();
    while (in.hasRemaining()) {
      recoveries.add(
          new Identity.Recovered(
              new FoundingId(in.getLong(), in.getLong()), new EntryId(in.getLong(), in.getLong())));
    }
    return new Identity(
        manifest.cluster(),
        group,
        manifest.node(),
        incarnation,
        List.of(),
        list,
        founding,
        manifest.starts(),
        new Identity.Past(joined, recoveries),
        fence.isEmpty() ? null : fence);
  }

  public static byte[] encode(Ballot ballot) {
    Peer vote = ballot.votedFor();
    if (vote == null) {
      return longs(ballot.term());
    }
    byte[] id = utf8(vote.id().value());
    return FieldCodec.buffer(24 + id.length)
        .put(longs(ballot.term(), vote.incarnation().high(), vote.incarnation().low()))
        .put(id)
        .array();
  }

  public static Ballot ballot(byte @Nullable [] content) {
    if (content == null) {
      return Ballot.NONE;
    }
    ByteBuffer in = wrap(content);
    long term = number(in);
    if (!in.hasRemaining()) {
      return new Ballot(term, null);
    }
    Incarnation voted = new Incarnation(in.getLong(), in.getLong());
    return new Ballot(term, new Peer(NodeId.of(text(in)), voted));
  }

  public static byte[] encode(LogStart logStart) {
    return longs(logStart.before().index(), logStart.before().term(), logStart.time());
  }

  public static LogStart logStart(byte @Nullable [] content) {
    ByteBuffer in = wrap(content == null ? new byte[24] : content);
    return new LogStart(new EntryId(number(in), number(in)), number(in));
  }

  public static byte[] encode(List<Incarnation> knownPeers) {
    return longs(
        knownPeers.stream().flatMapToLong(one -> LongStream.of(one.high(), one.low())).toArray());
  }

  public static List<Incarnation> knownPeers(byte @Nullable [] content) {
    List<Incarnation> knownPeers = new ArrayList<>();
    for (ByteBuffer in = wrap(content == null ? new byte[0] : content); in.hasRemaining(); ) {
      knownPeers.add(new Incarnation(in.getLong(), in.getLong()));
    }
    return knownPeers;
  }

  public static byte[] encode(BootId bootId) {
    return longs(bootId.counter(), bootId.nonce());
  }

  public static BootId bootId(byte[] content) {
    ByteBuffer in = wrap(content);
    return new BootId(number(in), in.getLong());
  }

  private static long number(ByteBuffer in) {
    long number = in.getLong();
    if (!FieldCodec.isSane(number)) {
      throw new IllegalArgumentException("the value " + number + " in a record is out of range");
    }
    return number;
  }

  private static byte[] longs(long... numbers) {
    byte[] bytes = new byte[Long.BYTES * numbers.length];
    wrap(bytes).asLongBuffer().put(numbers);
    return bytes;
  }

  private static ByteBuffer wrap(byte[] content) {
    return ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static ByteBuffer part(ByteBuffer in) {
    int length = in.getInt();
    ByteBuffer part = in.slice(in.position(), length);
    in.position(in.position() + length);
    return part;
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(ByteBuffer bytes) {
    return StandardCharsets.UTF_8.decode(bytes).toString();
  }
}
