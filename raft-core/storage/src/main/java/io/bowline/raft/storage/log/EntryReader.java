package io.bowline.raft.storage.log;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Frame;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/// Reads log entries from segment files and verifies their checksums and fingerprints. The block
/// headers and padding between entries are removed within the read buffer, so the result holds only
/// contiguous encoded entries. Thread-safe.
final class EntryReader {
  private final SparseLogIndex index;
  private final SegmentFileCache files;

  EntryReader(SparseLogIndex index, SegmentFileCache files) {
    this.index = index;
    this.files = files;
  }

  EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
    if (firstIndex < 1) {
      throw new IllegalArgumentException("entries begin at index 1, not at " + firstIndex);
    }
    SparseLogIndex.FileRange[] parts = index.find(firstIndex, maxBytes);
    if (parts.length == 0) {
      return EntryBatch.EMPTY;
    }
    EntryBatch found = EntryBatch.EMPTY;
    StorageException failure = null;
    try {
      found = read(parts, firstIndex, maxBytes);
    } catch (StorageException e) {
      failure = e;
    }
    if (index.find(firstIndex, 1).length == 0) {
      // Compaction deleted or reused the segment file during the read. That is not an error,
      // because a snapshot covers these entries.
      return EntryBatch.EMPTY;
    }
    if (failure != null) {
      throw failure;
    }
    return found;
  }

  private EntryBatch read(SparseLogIndex.FileRange[] parts, long firstIndex, long maxBytes)
      throws StorageException {
    byte[] bytes = load(parts);
    int from = 0;
    int to = 0;
    CRC32C crc = new CRC32C();
    for (SparseLogIndex.FileRange part : parts) {
      to = packFrames(part, bytes, from, to, crc);
      from += part.length();
    }
    try {
      return EntryBatch.decode(bytes, 0, to).cut(firstIndex, maxBytes);
    } catch (CorruptFrameException | IndexOutOfBoundsException e) {
      throw damaged(
          parts[0], "cannot decode the log entries from " + firstIndex + ": " + e.getMessage());
    }
  }

  /// Loads the file ranges, merging adjacent ones into a single read.
  private byte[] load(SparseLogIndex.FileRange[] parts) throws StorageException {
    long length = 0;
    for (SparseLogIndex.FileRange part : parts) {
      length += part.length();
    }
    byte[] bytes = new byte[Math.toIntExact(length)];
    int at = 0;
    int i = 0;
    while (i < parts.length) {
      SparseLogIndex.FileRange first = parts[i];
      long end = first.end();
      i++;
      while (i < parts.length
          && parts[i].segment() == first.segment()
          && parts[i].offset() == end) {
        end = parts[i++].end();
      }
      ByteBuffer target = ByteBuffer.wrap(bytes, at, (int) (end - first.offset()));
      at += target.remaining();
      try {
        files.read(first.segment().path(), target, first.offset());
      } catch (IOException e) {
        throw StorageException.of(first.segment().path() + " cannot be read", e);
      }
      // After a power cut, the file may end within the padding of its last block. If entries are
      // missing too, their checksums fail.
      if (target.remaining() >= first.segment().header().alignment()) {
        throw damaged(first, "the file ends " + target.remaining() + " bytes too early");
      }
    }
    return bytes;
  }

  /// Removes block headers and padding from one file range in the array, by moving its entries from
  /// position `from` down to `to`. Returns where they end.
  private static int packFrames(
      SparseLogIndex.FileRange part, byte[] bytes, int from, int to, CRC32C crc)
      throws StorageException {
    ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    long shift = part.offset() - from;
    int end = from + part.length();
    int at = from;
    int frames = part.left();
    int target = to;
    int fingerprint = 0;
    // A block's header shows whether the block holds entries that a later write replaced. If the
    // range starts after the header, assume that it does, and check each entry's index.
    boolean mayBeOverwritten = part.left() > 0;
    while (at < end) {
      if (frames == 0) {
        BlockHeader block = BlockHeader.decode(in, at, at + shift, crc);
        if (block == null) {
          throw damaged(part, "no valid block header at byte " + (at + shift));
        }
        at += BlockHeader.HEADER_BYTES;
        frames = block.byteLength();
        mayBeOverwritten = block.last().index() > part.last();
      }
      int length = Math.min(frames, end - at);
      fingerprint += Frame.fingerprint(bytes, at, at + length);
      int kept = mayBeOverwritten ? bytesUpTo(part.last(), bytes, at, length) : length;
      System.arraycopy(bytes, at, bytes, target, kept);
      target += kept;
      at += length;
      if (frames == length) {
        at = (int) (part.segment().align(at + shift) - shift);
      }
      frames = 0;
    }
    if (fingerprint != part.fingerprint()) {
      throw damaged(part, "the entries are corrupt, or are not those that were written here");
    }
    return target;
  }

  /// Returns the total size of the encoded entries that start at `from` and have indexes up to
  /// `last`.
  private static int bytesUpTo(long last, byte[] bytes, int from, int length) {
    int at = from;
    int end = from + length;
    while (end - at >= Frame.HEADER_BYTES) {
      int payload = Frame.payloadLength(bytes, at);
      if (payload < 0 || payload > end - at - Frame.HEADER_BYTES) {
        break;
      }
      if (Frame.index(bytes, at) > last) {
        return at - from;
      }
      at += Frame.HEADER_BYTES + payload;
    }
    return length; // Keep everything. If an entry is corrupt, decoding reports it later.
  }

  private static StorageException damaged(SparseLogIndex.FileRange part, String what) {
    return new StorageException(
        part.segment().path() + ": at byte " + part.offset() + ": " + what,
        new CorruptFileException(what));
  }
}
