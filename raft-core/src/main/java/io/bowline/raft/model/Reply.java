package io.bowline.raft.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.Objects;
import java.util.function.Function;

/**
 * The reply to a {@link Command}, together with its {@link CommandType}. A caller that passes a
 * type and a request receives the value itself. Immutable if the value is.
 */
public final class Reply {
  private static final Reply TICK = CommandType.TICK.reply(true);

  private final CommandType<?, ?> type;
  private final Object value;

  Reply(CommandType<?, ?> type, Object value) {
    this.type = type;
    this.value = value;
  }

  /** Returns the reply to {@link Command#tick}. */
  public static Reply tick() {
    return TICK;
  }

  /** Returns a codec that encodes any reply, and decodes those of the given types and the tick. */
  public static Codec<Reply> codec(Collection<? extends CommandType<?, ?>> types) {
    Function<ByteBuffer, CommandType<?, ?>> finder =
        CommandType.finder(NameHeader.COMMAND_REPLY, types);
    return Codec.of(
        reply -> reply.encode(reply.type), bytes -> finder.apply(bytes).decodeReply(bytes));
  }

  private <A> byte[] encode(CommandType<?, A> own) {
    return own.replies().encode(value(own));
  }

  /**
   * Returns the value.
   *
   * @throws IllegalArgumentException if this is the reply to another type of command
   */
  @SuppressWarnings("unchecked") // Callers must use one pair of types for each command name.
  public <A> A value(CommandType<?, A> expected) {
    if (!type.name().equals(expected.name())) {
      throw new IllegalArgumentException("this is a reply to " + type + ", not to " + expected);
    }
    return (A) value;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Reply that
        && type.name().equals(that.type.name())
        && Objects.deepEquals(value, that.value);
  }

  @Override
  public int hashCode() {
    return Arrays.deepHashCode(new Object[] {type.name(), value});
  }

  @Override
  public String toString() {
    return String.valueOf(value);
  }
}
