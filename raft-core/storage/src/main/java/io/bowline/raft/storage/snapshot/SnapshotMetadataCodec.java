package io.bowline.raft.storage.snapshot;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Encodes the payloads of a snapshot's metadata and footer chunks.
final class SnapshotMetadataCodec {
  private static final int META_BYTES = 4 + 5 * 8 + 2 * 4;

  private SnapshotMetadataCodec() {}

  /// The section sizes stored in the footer.
  record Totals(long sessionBytes, long stateBytes) {
    byte[] encode() {
      byte[] bytes = new byte[16];
      ByteBuffer.wrap(bytes)
          .order(ByteOrder.LITTLE_ENDIAN)
          .putLong(sessionBytes)
          .putLong(stateBytes);
      return bytes;
    }

    static Totals decode(ByteBuffer in) throws IOException {
      if (in.remaining() != 16) {
        throw new IOException("the snapshot's footer has " + in.remaining() + " bytes, not 16");
      }
      return new Totals(in.getLong(), in.getLong());
    }
  }

  static byte[] encode(SnapshotMeta meta) {
    byte[] founding = meta.founding().encode();
    byte[] membership = meta.membership().membership().encode();
    byte[] bytes = new byte[META_BYTES + founding.length + membership.length];
    ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    out.putInt(meta.membership().membership().settings().featureLevel());
    out.putLong(meta.last().index()).putLong(meta.last().term()).putLong(meta.replicatedTime());
    out.putLong(meta.membership().id().index()).putLong(meta.membership().id().term());
    out.putInt(founding.length).put(founding).putInt(membership.length).put(membership);
    return bytes;
  }

  static SnapshotMeta decode(SnapshotId id, ByteBuffer in) throws IOException {
    if (in.remaining() < META_BYTES) {
      throw new IOException(
          "the snapshot's metadata is truncated: its first chunk has only "
              + in.remaining()
              + " bytes");
    }
    int level = in.getInt();
    if (level < 1) {
      throw new IOException("the snapshot needs feature level " + level + ", which is invalid");
    }
    if (level > Membership.FEATURE_LEVEL) {
      NewerFormatException newer = new NewerFormatException("it", level);
      throw new IOException(newer.getMessage(), newer);
    }
    EntryId last = new EntryId(in.getLong(), in.getLong());
    long time = in.getLong();
    EntryId changed = new EntryId(in.getLong(), in.getLong());
    boolean sane =
        last.index() > 0
            && FieldCodec.isSane(last.index())
            && last.term() > 0
            && FieldCodec.isSane(last.term())
            && FieldCodec.isSane(time)
            && changed.index() >= 0
            && changed.index() <= last.index()
            && changed.term() >= 0
            && changed.term() <= last.term();
    if (!sane) {
      throw new IOException(
          "invalid snapshot metadata: last entry "
              + last
              + ", time "
              + time
              + " ns, membership entry "
              + changed);
    }
    Membership founding = membership(in);
    MembershipAt newest = new MembershipAt(changed, membership(in));
    if (in.hasRemaining()) {
      throw new StorageException(
          new NewerFormatException("extra data after the snapshot's memberships"));
    }
    return new SnapshotMeta(id, last, time, founding, newest);
  }

  private static Membership membership(ByteBuffer in) throws IOException {
    int length = in.remaining() < 4 ? -1 : in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new IOException("invalid membership length " + length + " in the snapshot");
    }
    ByteBuffer record = in.slice(in.position(), length).order(ByteOrder.LITTLE_ENDIAN);
    in.position(in.position() + length);
    try {
      return Membership.decode(record);
    } catch (IllegalArgumentException e) {
      throw new IOException("cannot decode a membership in the snapshot: " + e.getMessage(), e);
    }
  }
}
