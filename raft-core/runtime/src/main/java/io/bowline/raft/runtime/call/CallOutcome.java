package io.bowline.raft.runtime.call;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.model.Payload;
import io.bowline.raft.runtime.service.BuiltInCommand;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// The end of one attempt, which the leader reports in a built-in command. Logs store it, so its
/// format (docs/design/formats.md) must never change. Applying it twice has no further effect.
///
/// @param startIndex the entry that started the call. A later call may reuse the key, and must not
///   receive this outcome
/// @param attempt the number of failures recorded before this attempt, so that each counts once
/// @param result the encoded result, or null if the attempt failed
/// @param delayMillis the time from a failure to the next attempt, or else [#NO_DELAY]
public record CallOutcome(
    String table,
    String key,
    long startIndex,
    int attempt,
    @Nullable Payload result,
    int delayMillis) {
  /// The first feature level at which a failure carries its delay.
  public static final int DELAY_FEATURE_LEVEL = 5;

  /// For a result, and for a failure of feature level 4, whose delay the call table computes.
  public static final int NO_DELAY = -1;

  private static final byte FAILURE = 0;
  private static final byte RESULT = 1;
  private static final byte FAILURE_WITH_DELAY = 2;

  public CallOutcome(
      String table, String key, long startIndex, int attempt, @Nullable Payload result) {
    this(table, key, startIndex, attempt, result, NO_DELAY);
  }

  public static CallOutcome from(BuiltInCommand command) {
    ByteBuffer in = command.payload().view();
    String table = readText(in);
    String key = readText(in);
    long startIndex = in.getLong();
    int attempt = in.getInt();
    byte kind = in.get();
    return new CallOutcome(
        table,
        key,
        startIndex,
        attempt,
        kind == RESULT ? Payload.of(read(in, in.remaining())) : null,
        kind == FAILURE_WITH_DELAY ? in.getInt() : NO_DELAY);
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
    byte kind = result != null ? RESULT : delayMillis == NO_DELAY ? FAILURE : FAILURE_WITH_DELAY;
    ByteBuffer tail =
        kind == FAILURE_WITH_DELAY
            ? ByteBuffer.allocate(Integer.BYTES).putInt(0, delayMillis)
            : (result == null ? Payload.EMPTY : result).view();
    int fixedBytes = 2 * Short.BYTES + Long.BYTES + Integer.BYTES + 1;
    ByteBuffer out =
        ByteBuffer.allocate(fixedBytes + name.length + keyBytes.length + tail.remaining());
    out.putShort((short) name.length).put(name).putShort((short) keyBytes.length).put(keyBytes);
    out.putLong(startIndex).putInt(attempt).put(kind).put(tail);
    return new BuiltInCommand(BuiltInCommand.Kind.CALL_OUTCOME, Payload.of(out.array()));
  }
}
