package io.bowline.raft.storage.shared.format;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.IdentityMagic;
import io.bowline.raft.storage.common.TrailingChecksum;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/// Describes a multi-group data directory: the node that owns it, the history of its starts, and
/// the range of its log segment files. Stored in `DIR/identity` (durability.md, host-directory rule
/// F1). A segment is part of the log exactly while the manifest lists it.
///
/// @param id 64 random bits from which the IDs of the directory's replicas are derived
/// @param durableBlock the last log block known to be durable when the file was written
public record SharedLogManifest(
    ClusterId cluster,
    NodeId node,
    long id,
    Identity.Starts starts,
    long firstSegment,
    long newestSegment,
    long durableBlock) {
  public static final String NAME = "identity";
  private static final String TEMP_NAME = "identity.tmp";
  private static final long MAGIC = IdentityMagic.HOST;
  private static final int VERSION = 1;

  /// The oldest file format version that a node opens. Never raise it, because files written by
  /// earlier releases must stay readable.
  private static final int MIN_VERSION = 1;

  private static final int MAX_BYTES = 1 << 20;
  private static final int NAMES_OFFSET = 56;
  private static final int NONCES_OFFSET = NAMES_OFFSET + 2 * FieldCodec.NAME_BYTES;

  SharedLogManifest withFirst(long segment, long block) {
    return new SharedLogManifest(cluster, node, id, starts, segment, newestSegment, block);
  }

  SharedLogManifest withNewest(long segment, long block) {
    return new SharedLogManifest(cluster, node, id, starts, firstSegment, segment, block);
  }

  public SharedLogManifest withNextBootId(long nonce) {
    return new SharedLogManifest(
        cluster, node, id, starts.next(nonce), firstSegment, newestSegment, durableBlock);
  }

  /// Atomically replaces the stored manifest (durability.md rule F7).
  public void publish(Disk disk, Path directory) throws IOException {
    WholeFile.publish(disk, writeTemporary(disk, directory), directory.resolve(NAME));
  }

  /// Writes and fsyncs this manifest under a temporary name, and returns that file.
  Path writeTemporary(Disk disk, Path directory) throws IOException {
    byte[] bytes = new byte[NONCES_OFFSET + Long.BYTES * starts.nonces().size() + 4];
    ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    out.putLong(MAGIC).putInt(VERSION).putInt(starts.nonces().size()).putLong(id);
    out.putLong(starts.counter())
        .putLong(firstSegment)
        .putLong(newestSegment)
        .putLong(durableBlock);
    FieldCodec.putName(out, NAMES_OFFSET, cluster.value());
    FieldCodec.putName(out, NAMES_OFFSET + FieldCodec.NAME_BYTES, node.value());
    out.position(NONCES_OFFSET);
    starts.nonces().forEach(out::putLong);
    out.putInt(FieldCodec.checksum(out, 0, out.position(), new CRC32C()));
    WholeFile.write(disk, directory.resolve(TEMP_NAME), bytes);
    return directory.resolve(TEMP_NAME);
  }

  /// Returns whether the directory has a manifest, judging only by the magic number.
  public static boolean existsIn(Disk disk, Path directory) throws IOException {
    byte[] bytes = WholeFile.read(disk, directory.resolve(NAME), MAX_BYTES);
    return bytes.length >= Long.BYTES
        && ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getLong() == MAGIC;
  }

  /// Returns the bytes where the latest nonce should be, without verifying the file; or 0.
  public static long readUnverifiedNonce(Disk disk, Path directory) throws IOException {
    byte[] bytes = WholeFile.read(disk, directory.resolve(NAME), MAX_BYTES);
    int at = bytes.length - Long.BYTES - Integer.BYTES;
    return at < 0 ? 0 : ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getLong(at);
  }

  public static SharedLogManifest read(Disk disk, Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    byte[] bytes = WholeFile.read(disk, file, MAX_BYTES);
    try {
      return verifyAndDecode(file, bytes);
    } catch (StorageException e) {
      throw TrailingChecksum.classify(e, bytes);
    }
  }

  private static SharedLogManifest verifyAndDecode(Path file, byte[] bytes)
      throws StorageException {
    ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    int end = in.limit() - 4;
    if (bytes.length >= Long.BYTES && in.getLong(0) == IdentityMagic.GROUP) {
      throw new StorageException(
          file
              + " belongs to the directory of one group, but was opened as a host directory."
              + " Open it with GroupBuilder.directory, or correct the path");
    } else if (end < NONCES_OFFSET || in.getLong(0) != MAGIC) {
      throw SegmentFiles.corruption(file, "not the identity file of a host directory");
    } else if (in.getInt(end) != FieldCodec.checksum(in, 0, end, new CRC32C())) {
      throw SegmentFiles.corruption(file, "checksum mismatch");
    } else if (in.getInt(8) < MIN_VERSION || in.getInt(8) > VERSION) {
      throw new StorageException(
          new NewerFormatException(file + ": format version " + in.getInt(8)));
    }
    try {
      return decode(in, end);
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      throw SegmentFiles.corruption(file, String.valueOf(e.getMessage()));
    }
  }

  private static SharedLogManifest decode(ByteBuffer in, int end) {
    List<Long> nonces = new ArrayList<>();
    for (int at = NONCES_OFFSET; at < end; at += Long.BYTES) {
      nonces.add(in.getLong(at));
    }
    long counter = in.getLong(24);
    if (counter < 1 || counter >= FieldCodec.MAX_NUMBER) {
      throw new IllegalArgumentException("the boot counter " + counter + " is out of range");
    }
    long first = in.getLong(32);
    long newest = in.getLong(40);
    if (nonces.size() != in.getInt(12)
        || first < 1
        || newest < first
        || newest >= Integer.MAX_VALUE
        || !FieldCodec.isSane(in.getLong(48))) {
      throw new IllegalArgumentException(
          "the list of log segment files has invalid manifest fields (segments "
              + first
              + " to "
              + newest
              + ")");
    }
    return new SharedLogManifest(
        ClusterId.of(FieldCodec.name(in, NAMES_OFFSET)),
        NodeId.of(FieldCodec.name(in, NAMES_OFFSET + FieldCodec.NAME_BYTES)),
        in.getLong(16),
        new Identity.Starts(counter, nonces),
        first,
        newest,
        in.getLong(48));
  }
}
