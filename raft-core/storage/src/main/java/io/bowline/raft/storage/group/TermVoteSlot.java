package io.bowline.raft.storage.group;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// One saved term and vote. A [TermVoteFile] has two such slots and writes them alternately. Each
/// is a 512-byte record at the start of a 4096-byte block (durability.md rule F5).
///
/// @param sequence increases by one per write; its lowest bit selects the slot
public record TermVoteSlot(
    long sequence,
    ClusterId cluster,
    Incarnation incarnation,
    Ballot ballot,
    LogRecoveryHints hints) {
  /// Each slot fills a disk block, so that a torn write cannot corrupt the other slot.
  public static final int BLOCK_BYTES = 4096;

  static final int VERSION = 2;

  /// The oldest file format version that a node opens. Never raise it, because files written by
  /// earlier releases must stay readable.
  private static final int MIN_VERSION = 2;

  private static final int RECORD_BYTES = 512;
  // The magic number is ASCII "BOWWBLT1", read as little-endian.
  private static final long MAGIC = 0x31544c4257574f42L;
  private static final int CLUSTER = 96;
  private static final int VOTE = CLUSTER + FieldCodec.NAME_BYTES;
  private static final int VOTE_INCARNATION = VOTE + FieldCodec.NAME_BYTES;
  private static final int CRC = RECORD_BYTES - 4;

  /// Returns the slot's position in the file, 0 or 1.
  int slotIndex() {
    return (int) (sequence & 1);
  }

  ByteBuffer encode() {
    ByteBuffer out = FieldCodec.buffer(BLOCK_BYTES);
    out.putLong(MAGIC).putInt(VERSION).putInt(0).putLong(sequence);
    out.putLong(incarnation.high()).putLong(incarnation.low()).putLong(ballot.term());
    out.putLong(hints.durableBlock()).putLong(hints.commit());
    out.putLong(hints.votePosition().index()).putLong(hints.votePosition().term());
    out.putLong(hints.intactUpTo()).putLong(hints.atBlock());
    FieldCodec.putName(out, CLUSTER, cluster.value());
    Peer vote = ballot.votedFor();
    if (vote != null) {
      FieldCodec.putName(out, VOTE, vote.id().value());
      out.putLong(VOTE_INCARNATION, vote.incarnation().high());
      out.putLong(VOTE_INCARNATION + 8, vote.incarnation().low());
    }
    out.putInt(CRC, FieldCodec.checksum(out, 0, CRC, new CRC32C()));
    return out.position(0);
  }

  /// Decodes a slot; returns `null` if it is corrupt or in the wrong position.
  ///
  /// @throws StorageException if the checksum is valid but the content is not
  static @Nullable TermVoteSlot decode(Path file, ByteBuffer in, int slotIndex)
      throws StorageException {
    if (!isIntact(in) || (in.getLong(16) & 1) != slotIndex) {
      return null;
    }
    if (in.getInt(8) < MIN_VERSION || in.getInt(8) > VERSION || in.getInt(12) != 0) {
      String format = "format version " + in.getInt(8) + " with flags " + in.getInt(12);
      throw in.getInt(8) < MIN_VERSION
          ? refused(file, format + " is not supported")
          : new StorageException(new NewerFormatException(file + ": " + format));
    }
    for (int at = 40; at < CLUSTER; at += Long.BYTES) {
      if (!FieldCodec.isSane(in.getLong(at)) || !FieldCodec.isSane(in.getLong(16))) {
        throw refused(
            file,
            "the value "
                + in.getLong(at)
                + " at byte "
                + at
                + " or its sequence number is out of range");
      }
    }
    try {
      return decode(in);
    } catch (IllegalArgumentException e) {
      throw refused(file, String.valueOf(e.getMessage()));
    }
  }

  /// Checks the magic number and checksum, which have the same position in every version.
  public static boolean isIntact(ByteBuffer in) {
    return in.limit() >= RECORD_BYTES
        && in.getLong(0) == MAGIC
        && in.getInt(CRC) == FieldCodec.checksum(in, 0, CRC, new CRC32C());
  }

  private static StorageException refused(Path file, String why) {
    return new StorageException(
        file
            + ": invalid slot despite a valid checksum: "
            + why
            + ". "
            + StorageException.WAYS_OUT);
  }

  private static TermVoteSlot decode(ByteBuffer in) {
    Peer vote = null;
    if (in.get(VOTE) != 0) {
      vote =
          new Peer(
              NodeId.of(FieldCodec.name(in, VOTE)),
              new Incarnation(in.getLong(VOTE_INCARNATION), in.getLong(VOTE_INCARNATION + 8)));
    }
    return new TermVoteSlot(
        in.getLong(16),
        ClusterId.of(FieldCodec.name(in, CLUSTER)),
        new Incarnation(in.getLong(24), in.getLong(32)),
        new Ballot(in.getLong(40), vote),
        new LogRecoveryHints(
            in.getLong(48),
            in.getLong(56),
            new EntryId(in.getLong(64), in.getLong(72)),
            in.getLong(80),
            in.getLong(88)));
  }
}
