package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.model.Codec;
import java.nio.ByteBuffer;
import java.util.IdentityHashMap;

/// The command codec of a run with two versions of a service. The checks see every command in the
/// current version's type. Encoding that object again can give other bytes, such as a new field, so
/// this codec keeps the bytes that were really sent. A failure report also replays them.
final class CommandBytes<C> implements Codec<C> {
  private final Codec<C> current;
  private final CodecCheck check;

  /// The bytes of each command that an older client has generated.
  private final IdentityHashMap<C, byte[]> oldEncodings = new IdentityHashMap<>();

  private byte[] lastDecoded = new byte[0];

  CommandBytes(Codec<C> current, CodecCheck check) {
    this.check = check;
    this.current = current;
  }

  /// Decodes the command of an older client. The result encodes to the same bytes.
  C adopt(byte[] bytes) {
    C command = current.decode(ByteBuffer.wrap(bytes));
    oldEncodings.put(command, bytes);
    return command;
  }

  /// Returns the bytes of the last decoded command, which a state machine is about to apply.
  ByteBuffer lastDecoded() {
    return ByteBuffer.wrap(lastDecoded);
  }

  @Override
  public byte[] encode(C command) {
    byte[] old = oldEncodings.get(command);
    if (old != null) {
      return old;
    }
    byte[] bytes = current.encode(command);
    check.onCommand(current, command, bytes);
    return bytes;
  }

  @Override
  public C decode(ByteBuffer bytes) {
    lastDecoded = new byte[bytes.remaining()];
    bytes.duplicate().get(lastDecoded);
    return current.decode(bytes);
  }
}
