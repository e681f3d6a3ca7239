package io.bowline.raft.storage.log;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Frame;

/// Iterates over the encoded entries (frames) of a batch without allocating an object for each.
final class FrameCursor {
  private FrameCursor() {}

  /// Returns the CRC32C of the concatenated frame headers, as stored in the block header
  /// (durability.md rule F2).
  static int headersCrc(EntryBatch batch, FrameHeaderChecksum run) {
    run.reset();
    batch.writeTo((bytes, offset, length) -> {
      int at = offset;
      while (at < offset + length) {
        run.add(bytes, at);
        at += Frame.HEADER_BYTES + Frame.payloadLength(bytes, at);
      }
    });
    return run.value();
  }

  /// Returns the [Frame#fingerprint] of the batch.
  static int fingerprint(EntryBatch batch) {
    int[] sum = new int[1];
    batch.writeTo((bytes, from, length) -> sum[0] += Frame.fingerprint(bytes, from, from + length));
    return sum[0];
  }

  /// Visits each frame.
  static void walk(EntryBatch batch, SparseLogIndex.FrameVisitor visitor) {
    int[] before = new int[1];
    int[] sum = new int[1];
    batch.writeTo((bytes, offset, length) -> {
      int at = offset;
      while (at < offset + length) {
        visitor.frame(Frame.index(bytes, at), before[0] + at - offset, sum[0]);
        int next = at + Frame.HEADER_BYTES + Frame.payloadLength(bytes, at);
        sum[0] += Frame.fingerprint(bytes, at, next);
        at = next;
      }
      before[0] += length;
    });
  }
}
