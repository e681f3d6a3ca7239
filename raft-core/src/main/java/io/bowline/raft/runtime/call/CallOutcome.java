package io.bowline.raft.runtime.call;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.model.Payload;
import io.bowline.raft.runtime.exec.BuiltInCommand;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// The end of one attempt, which the leader reports in a built-in command. Logs store it, so its
/// format (docs/design/formats.md) must never change. Applying it twice has no further effect.
///
/// @param startIndex the entry that started the call. A later call may reuse the key, and must not
///   receive this outcome
/// @param attempt the number of failures recorded before this attempt, so that each counts once
/// @param result the encoded result, or null if the attempt failed
public record CallOutcome(
    String table, String key, long startIndex, int attempt, @Nullable Payload result) {
  public static CallOutcome from(BuiltInCommand command) {
    ByteBuffer in = command.payload().view();
    return new CallOutcome(
        readText(in),
        readText(in),
        in.getLong(),
        in.getInt(),
        in.get() == 0 ? null : Payload.of(read(in, in.remaining())));
  }

  private static String readText(ByteBuffer in) {
    return new String(read(in, in.getShort()), UTF_8);
  }

  private static byte[] read(ByteBuffer in, int length) {
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }

  public BuiltInCommand toCommand() {
    byte[] name = table.getBytes(UTF_8);
    byte[] keyBytes = key.getBytes(UTF_8);
    Payload tail = result == null ? Payload.EMPTY : result;
    int fixedBytes = 2 * Short.BYTES + Long.BYTES + Integer.BYTES + 1;
    ByteBuffer out =
        ByteBuffer.allocate(fixedBytes + name.length + keyBytes.length + tail.length());
    out.putShort((short) name.length).put(name).putShort((short) keyBytes.length).put(keyBytes);
    out.putLong(startIndex).putInt(attempt).put((byte) (result == null ? 0 : 1)).put(tail.view());
    return new BuiltInCommand(BuiltInCommand.Kind.CALL_OUTCOME, Payload.of(out.array()));
  }
}
