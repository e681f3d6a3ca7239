package io.bowline.raft.storage.group;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.common.TrailingChecksum;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Encodes `DIR/peers`, which holds the boot ID last seen from each peer, least recently updated
/// first (durability.md rule F0, identity.md rule 11). A peer that does not know its own recorded
/// start has been restored from an old copy. The file is replaced atomically (durability.md rule
/// F7).
public final class PeersFile {
  public static final String NAME = "peers";
  static final String TEMP_NAME = "peers.tmp";

  static final int MAX_PEERS = RaftStorage.MAX_REMEMBERED_PEERS;

  // The magic number is ASCII "BOWPEER1", read as little-endian.
  private static final long MAGIC = 0x3152454550574f42L;
  private static final int VERSION = 1;

  /// The oldest file format version that a node opens. Never raise it, because files written by
  /// earlier releases must stay readable.
  private static final int MIN_VERSION = 1;

  private static final int FIXED_BYTES = 32;
  private static final int ENTRY_BYTES = 32;

  private PeersFile() {}

  /// Stores a peer's latest start at the end of the map, which is ordered by time of update. If the
  /// map is full, evicts and returns the least recently updated peer that is not a group member.
  static @Nullable Incarnation put(
      Map<Incarnation, BootId> peers,
      Incarnation of,
      BootId bootId,
      Predicate<Incarnation> isMember) {
    if (!FieldCodec.isSane(bootId.counter())) {
      throw new IllegalArgumentException(
          "the record of peer restarts contains an invalid boot ID "
              + bootId
              + " for incarnation "
              + of);
    }
    Incarnation forgotten = null;
    if (peers.remove(of) == null && peers.size() >= MAX_PEERS) {
      forgotten = peers.keySet().stream().filter(isMember.negate()).findFirst().orElseThrow();
      peers.remove(forgotten);
    }
    peers.put(of, bootId);
    return forgotten;
  }

  public static byte[] encode(Incarnation owner, Map<Incarnation, BootId> peers) {
    int size = FIXED_BYTES + ENTRY_BYTES * peers.size() + 4;
    byte[] bytes = new byte[size];
    ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    out.putLong(MAGIC).putInt(VERSION).putInt(peers.size());
    out.putLong(owner.high()).putLong(owner.low());
    peers.forEach((of, bootId) -> {
      out.putLong(of.high()).putLong(of.low());
      out.putLong(bootId.counter()).putLong(bootId.nonce());
    });
    out.putInt(FieldCodec.checksum(out, 0, size - 4, new CRC32C()));
    return bytes;
  }

  /// Reads the file and checks that it belongs to the given replica.
  public static Map<Incarnation, BootId> read(Disk disk, Path file, Identity identity)
      throws IOException {
    if (!disk.exists(file)) {
      throw unreadable(file, "it is missing");
    }
    int maxBytes = FIXED_BYTES + ENTRY_BYTES * MAX_PEERS + 4;
    byte[] bytes = WholeFile.read(disk, file, maxBytes);
    try {
      return decode(file, bytes, identity.incarnation());
    } catch (StorageException e) {
      throw TrailingChecksum.classify(e, bytes);
    }
  }

  private static Map<Incarnation, BootId> decode(Path file, byte[] bytes, Incarnation owner)
      throws StorageException {
    ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    if (bytes.length < FIXED_BYTES + 4 || in.getLong(0) != MAGIC) {
      throw unreadable(file, "wrong magic number");
    }
    NewerFormatDetector.rejectIfNewer(file, in, bytes.length, VERSION);
    if (in.getInt(8) < MIN_VERSION || in.getInt(8) > VERSION) {
      throw unreadable(file, "unsupported format version " + in.getInt(8));
    }
    int count = in.getInt(12);
    long size = FIXED_BYTES + (long) ENTRY_BYTES * count + 4;
    if (count < 0
        || count > MAX_PEERS
        || size != bytes.length
        || in.getInt((int) size - 4) != FieldCodec.checksum(in, 0, (int) size - 4, new CRC32C())) {
      throw unreadable(file, "checksum mismatch");
    }
    if (!owner.equals(new Incarnation(in.getLong(16), in.getLong(24)))) {
      throw unreadable(file, "the file belongs to another directory");
    }
    Map<Incarnation, BootId> peers = new LinkedHashMap<>();
    in.position(FIXED_BYTES);
    for (int i = 0; i < count; i++) {
      Incarnation of = new Incarnation(in.getLong(), in.getLong());
      BootId bootId = new BootId(in.getLong(), in.getLong());
      if (!FieldCodec.isSane(bootId.counter()) || peers.put(of, bootId) != null) {
        throw unreadable(file, "duplicate or invalid boot ID " + bootId + " for incarnation " + of);
      }
    }
    return peers;
  }

  private static StorageException unreadable(Path file, String why) {
    return new StorageException(
        file
            + ": "
            + why
            + ". The node cannot start, because it needs this file to detect stale copies of"
            + " other members. "
            + StorageException.COPIES);
  }
}
