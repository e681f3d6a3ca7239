package io.bowline.raft.storage.group;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.Identity.Past;
import io.bowline.raft.storage.Identity.Recovered;
import io.bowline.raft.storage.Identity.Starts;
import io.bowline.raft.storage.common.IdentityMagic;
import io.bowline.raft.storage.common.TrailingChecksum;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Encodes `DIR/identity`, which names the directory's owner (durability.md rule F0). The file is
/// replaced atomically: write a temporary file, fsync, rename, fsync the directory (durability.md
/// rule F7). Bootstrap renames it into place last, so its presence implies that all other files
/// exist.
public final class IdentityFile {
  public static final String NAME = "identity";
  public static final String TEMP_NAME = "identity.tmp";
  static final String BOOTSTRAP_NAME = "identity.bootstrap";
  public static final int MAX_BYTES = 1 << 20;

  static final long MAGIC = IdentityMagic.GROUP;
  private static final int VERSION = 3;

  /// The oldest file format version that a node opens. Never raise it, because files written by
  /// earlier releases must stay readable.
  private static final int MIN_VERSION = 3;

  private static final int NAMES_OFFSET = 64;
  private static final int HISTORY_OFFSET = NAMES_OFFSET + 3 * FieldCodec.NAME_BYTES;
  private static final int FIXED_BYTES = HISTORY_OFFSET + 8;
  private static final int JOINED = 1;
  private static final int RECOVERY_BYTES = 32;

  private IdentityFile() {}

  public static byte[] encode(Identity identity) {
    byte[] list = identity.list().encode();
    Membership founding = identity.founding().record();
    byte[] record = founding == null ? new byte[0] : founding.encode();
    String why = identity.fence();
    byte[] fence = why == null ? new byte[0] : why.getBytes(StandardCharsets.UTF_8);
    List<Long> nonces = identity.starts().nonces();
    List<Recovered> recoveries = identity.past().recoveries();
    int parts =
        16 * identity.before().size() + 8 * nonces.size() + RECOVERY_BYTES * recoveries.size();
    int size = FIXED_BYTES + parts + list.length + record.length + fence.length + 4;
    byte[] bytes = new byte[size];
    ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    out.putLong(MAGIC).putInt(VERSION).putInt(size).putLong(identity.startCounter());
    out.putLong(identity.incarnation().high()).putLong(identity.incarnation().low());
    out.putInt(identity.before().size()).putInt(nonces.size());
    out.putInt(list.length).putInt(code(identity.founding().state()));
    out.putInt(record.length).putInt(fence.length);
    FieldCodec.putName(out, NAMES_OFFSET, identity.cluster().value());
    FieldCodec.putName(out, NAMES_OFFSET + FieldCodec.NAME_BYTES, identity.group().value());
    FieldCodec.putName(out, NAMES_OFFSET + 2 * FieldCodec.NAME_BYTES, identity.node().value());
    out.position(HISTORY_OFFSET)
        .putInt(identity.past().joined() ? JOINED : 0)
        .putInt(recoveries.size());
    for (Incarnation earlier : identity.before()) {
      out.putLong(earlier.high()).putLong(earlier.low());
    }
    nonces.forEach(out::putLong);
    for (Recovered one : recoveries) {
      out.putLong(one.from().high()).putLong(one.from().low());
      out.putLong(one.entry().index()).putLong(one.entry().term());
    }
    out.put(list).put(record).put(fence);
    out.putInt(FieldCodec.checksum(out, 0, size - 4, new CRC32C()));
    return bytes;
  }

  /// Reads the file. A failure prevents startup, because a voter must know its identity
  /// (durability.md rule F0).
  public static Identity read(Disk disk, Path file) throws IOException {
    byte[] bytes = WholeFile.read(disk, file, MAX_BYTES);
    try {
      return decode(file, bytes);
    } catch (StorageException e) {
      throw TrailingChecksum.classify(e, bytes);
    }
  }

  /// Decodes the file's content, reporting any malformed input as a [StorageException].
  public static Identity decode(Path file, byte[] bytes) throws StorageException {
    ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    if (isVersion1(in)) {
      throw new StorageException(
          file
              + " has format version 1, which must be converted. Stop all members, then run"
              + " `bowline migrate NEW OLD...` once with the directories of a majority."
              + " See docs/operations/upgrade-from-preview-1.md");
    }
    if (bytes.length >= Long.BYTES && in.getLong(0) == IdentityMagic.HOST) {
      throw new StorageException(
          file
              + " belongs to a host directory, but was opened as the directory of one group."
              + " Open it with RaftHost.directory, or correct the path");
    }
    if (bytes.length < FIXED_BYTES + 4 || in.getLong(0) != MAGIC) {
      throw unreadable(
          file, "the file does not begin with the magic number of an identity file", null);
    }
    NewerFormatDetector.rejectIfNewer(file, in, in.getInt(12), VERSION);
    if (in.getInt(8) < MIN_VERSION || in.getInt(8) > VERSION) {
      throw unreadable(file, "unsupported format version " + in.getInt(8), null);
    }
    int size = in.getInt(12);
    if (size < FIXED_BYTES + 4
        || size > bytes.length
        || in.getInt(size - 4) != FieldCodec.checksum(in, 0, size - 4, new CRC32C())) {
      throw unreadable(file, "checksum mismatch", null);
    }
    try {
      return decode(in, size);
    } catch (RuntimeException e) {
      throw unreadable(file, String.valueOf(e.getMessage()), e);
    }
  }

  private static Identity decode(ByteBuffer in, int size) {
    int earlier = in.getInt(40);
    int nonces = in.getInt(44);
    int[] lengths = {in.getInt(48), in.getInt(56), in.getInt(60)};
    int recoveries = in.getInt(HISTORY_OFFSET + 4);
    if (earlier < 0
        || nonces < 0
        || recoveries < 0
        || Arrays.stream(lengths).anyMatch(length -> length < 0)) {
      throw new IllegalArgumentException("a length field is negative in the identity file");
    }
    long parts =
        FIXED_BYTES
            + 16L * earlier
            + 8L * nonces
            + (long) RECOVERY_BYTES * recoveries
            + Arrays.stream(lengths).asLongStream().sum();
    if (parts + 4 != size) {
      throw new IllegalArgumentException("the length fields do not agree with the file size");
    }
    long counter = in.getLong(16);
    if (counter < 1 || counter >= FieldCodec.MAX_NUMBER) {
      throw new IllegalArgumentException("the boot counter " + counter + " is out of range");
    }
    in.position(FIXED_BYTES);
    List<Incarnation> before = new ArrayList<>();
    for (int i = 0; i < earlier; i++) {
      before.add(new Incarnation(in.getLong(), in.getLong()));
    }
    List<Long> kept = new ArrayList<>();
    for (int i = 0; i < nonces; i++) {
      kept.add(in.getLong());
    }
    Past past = decodeHistory(in, recoveries);
    Membership list = Membership.decode(part(in, lengths[0]));
    ByteBuffer record = part(in, lengths[1]);
    byte[] fence = new byte[lengths[2]];
    in.get(fence);
    return new Identity(
        ClusterId.of(FieldCodec.name(in, NAMES_OFFSET)),
        GroupId.of(FieldCodec.name(in, NAMES_OFFSET + FieldCodec.NAME_BYTES)),
        NodeId.of(FieldCodec.name(in, NAMES_OFFSET + 2 * FieldCodec.NAME_BYTES)),
        new Incarnation(in.getLong(24), in.getLong(32)),
        before,
        list,
        new Founding(
            state(in.getInt(52)), record.hasRemaining() ? Membership.decode(record) : null),
        new Starts(counter, kept),
        past,
        fence.length == 0 ? null : new String(fence, StandardCharsets.UTF_8));
  }

  private static Past decodeHistory(ByteBuffer in, int count) {
    int flags = in.getInt(HISTORY_OFFSET);
    if ((flags & ~JOINED) != 0) {
      throw new IllegalArgumentException("the identity file has unknown flags " + flags);
    }
    List<Recovered> recoveries = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      FoundingId from = new FoundingId(in.getLong(), in.getLong());
      recoveries.add(new Recovered(from, new EntryId(in.getLong(), in.getLong())));
    }
    return new Past(flags == JOINED, recoveries);
  }

  private static ByteBuffer part(ByteBuffer in, int length) {
    ByteBuffer found = in.slice(in.position(), length);
    in.position(in.position() + length);
    return found;
  }

  private static Founding.State state(int code) {
    return switch (code) {
      case 0 -> Founding.State.FRESH;
      case 1 -> Founding.State.WRITTEN;
      case 2 -> Founding.State.COMPLETE;
      case 3 -> Founding.State.JOINING;
      default ->
          throw new IllegalArgumentException(
              "the identity file has an unknown bootstrap state " + code);
    };
  }

  private static int code(Founding.State state) {
    return switch (state) {
      case FRESH -> 0;
      case WRITTEN -> 1;
      case COMPLETE -> 2;
      case JOINING -> 3;
    };
  }

  private static StorageException unreadable(Path file, String why, @Nullable Exception cause) {
    String text =
        file
            + ": "
            + why
            + ". The node cannot start without a valid identity. "
            + StorageException.WAYS_OUT;
    return cause == null ? new StorageException(text) : new StorageException(text, cause);
  }

  /// Returns whether the little-endian buffer holds an intact identity file of version 1.
  public static boolean isVersion1(ByteBuffer in) {
    int end = in.limit() - Integer.BYTES;
    return end >= 48 + 3 * FieldCodec.NAME_BYTES
        && in.getLong(0) == MAGIC
        && in.getInt(8) == 1
        && in.getInt(end) == FieldCodec.checksum(in, 0, end, new CRC32C());
  }
}
