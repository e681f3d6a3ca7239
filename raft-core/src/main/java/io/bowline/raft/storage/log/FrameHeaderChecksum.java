package io.bowline.raft.storage.log;

import io.bowline.raft.model.Frame;
import java.util.zip.CRC32C;

/**
 * CRC32C of a run of frame headers, gathered first: one call for a hundred headers costs a fraction
 * of a call for each.
 */
final class FrameHeaderChecksum {
  private final byte[] gathered = new byte[100 * Frame.HEADER_BYTES];
  private final CRC32C crc = new CRC32C();
  private int length;

  void reset() {
    crc.reset();
    length = 0;
  }

  /** The header that stands there follows those before. */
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
