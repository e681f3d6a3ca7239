package io.bowline.raft.testkit.network;

import io.bowline.raft.model.Message;
import io.bowline.raft.testkit.simulation.Prng;

/** Damages a message on its way. */
final class BitFlipInjector {
  private BitFlipInjector() {}

  static int entryBytes(Message message) {
    return message instanceof Message.AppendEntries append
        ? (int) append.entries().byteLength()
        : 0;
  }

  /**
   * One to eight bits. Of entries it is their own checksums that must see it, so only their bytes
   * flip; what else is sent is protected by the transport.
   */
  static void flipBits(byte[] bytes, int entryBytes, Prng random) {
    int behind = entryBytes == 0 ? 0 : Long.BYTES; // the commit index
    int length = entryBytes == 0 ? bytes.length : entryBytes;
    int at = bytes.length - behind - length + random.nextInt(length);
    for (int bits = 1 + random.nextInt(8); bits > 0; bits--) {
      bytes[at] ^= (byte) (1 << (bits - 1));
    }
  }
}
