package io.bowline.raft.storage.log;

import io.bowline.raft.protocol.Frame;
import java.util.zip.CRC32C;

/// Computes the CRC32C of consecutive frame headers. Headers are buffered, because one update for a
/// hundred headers is much cheaper than one update each. Not thread-safe.
final class FrameHeaderChecksum {
  private final byte[] gathered = new byte[100 * Frame.HEADER_BYTES];
  private final CRC32C crc = new CRC32C();
  private int length;

  void reset() {
    crc.reset();
    length = 0;
  }

  /// Adds the frame header at offset `at`.
  void add(byte[] bytes, int at) {
    if (length == gathered.length) {
      crc.update(gathered, 0, length);
      length = 0;
    }
    System.arraycopy(bytes, at, gathered, length, Frame.HEADER_BYTES);
    length += Frame.HEADER_BYTES;
  }

  int value() {
    crc.update(gathered, 0, length);
    length = 0;
    return (int) crc.getValue();
  }
}
