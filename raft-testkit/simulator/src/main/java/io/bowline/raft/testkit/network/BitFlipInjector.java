package io.bowline.raft.testkit.network;

import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Prng;

/// Corrupts an encoded message in transit.
final class BitFlipInjector {
  private BitFlipInjector() {}

  static int entryBytes(Message message) {
    return message instanceof Message.AppendEntries append
        ? (int) append.entries().byteLength()
        : 0;
  }

  /// Flips one to eight bits of one byte of an encoded message. If the message carries log entries,
  /// the byte is chosen within them, to test their checksums. A real transport is assumed to detect
  /// corruption elsewhere.
  static void flipBits(byte[] bytes, int entryBytes, Prng random) {
    // Exclude the commit index, which is encoded after the entries and is not covered by their
    // checksums.
    int trailerBytes = entryBytes == 0 ? 0 : Long.BYTES;
    int length = entryBytes == 0 ? bytes.length : entryBytes;
    int at = bytes.length - trailerBytes - length + random.nextInt(length);
    for (int bits = 1 + random.nextInt(8); bits > 0; bits--) {
      bytes[at] ^= (byte) (1 << (bits - 1));
    }
  }
}
