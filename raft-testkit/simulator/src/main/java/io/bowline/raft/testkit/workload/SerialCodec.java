package io.bowline.raft.testkit.workload;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import java.nio.ByteBuffer;

/// Prefixes each encoded command with its request's serial number, so that checkers can distinguish
/// commands with equal content. Each run has its own instance. Not thread-safe.
public final class SerialCodec<C> implements Codec<C> {
  private final Simulation simulation;
  private final Codec<C> plain;

  /// Whether large commands consist of zeros, like free space in a log. True in one run in four.
  private final boolean padsWithZeros;

  private long serial;
  private int padding;
  private int lastLength;
  private long decodedSerial;
  private long decodedChecksum;

  public SerialCodec(Simulation simulation, Codec<C> plain) {
    this.simulation = simulation;
    this.plain = plain;
    this.padsWithZeros = simulation.random("padding").nextInt(4) == 0;
  }

  /// Sets the serial number of the next request to encode.
  public void serial(long next) {
    serial = next;
  }

  /// Returns the serial number of the next request to encode, or 0 if none is set.
  public long serial() {
    return serial;
  }

  /// Adds this many padding bytes to the next encoded request.
  public void pad(int bytes) {
    padding = bytes;
  }

  /// Returns the size in bytes of the last encoded request. Queries made directly on a node are
  /// never encoded, so they do not change it.
  public int lastLength() {
    return lastLength;
  }

  /// Returns the serial number of the last decoded request.
  public long decodedSerial() {
    return decodedSerial;
  }

  /// Returns the checksum of all bytes of the last decoded request.
  public long decodedChecksum() {
    return decodedChecksum;
  }

  /// Pads the command with a nonzero pattern derived from its serial. With zeros or a fixed
  /// pattern, a lost disk write could look like a successful one.
  static void fill(byte[] command, int from, long serial) {
    long pattern = Prng.mix(serial) | 0x0101_0101_0101_0101L;
    for (int i = from; i < Math.min(from + Long.BYTES, command.length); i++) {
      command[i] = (byte) (pattern >> ((i - from) * Byte.SIZE));
    }
    int filled = Long.BYTES;
    while (from + filled < command.length) {
      int more = Math.min(filled, command.length - from - filled);
      System.arraycopy(command, from, command, from + filled, more);
      filled += more;
    }
  }

  @Override
  public byte[] encode(C value) {
    byte[] content = plain.encode(value);
    lastLength = Long.BYTES + Integer.BYTES + content.length + padding;
    byte[] bytes = new byte[lastLength];
    if (!padsWithZeros) {
      fill(bytes, lastLength - padding, serial);
    }
    padding = 0;
    ByteBuffer.wrap(bytes).putLong(serial).putInt(content.length).put(content);
    return bytes;
  }

  @Override
  public C decode(ByteBuffer bytes) {
    decodedChecksum = simulation.checksum(bytes.duplicate());
    decodedSerial = bytes.getLong();
    int length = bytes.getInt();
    return plain.decode(bytes.slice().limit(length));
  }
}
