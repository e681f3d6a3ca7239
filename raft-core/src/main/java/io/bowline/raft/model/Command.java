package io.bowline.raft.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.Objects;
import java.util.function.Function;

/**
 * A request together with its {@link CommandType}. A service with typed commands runs on a {@code
 * RaftNode<Command, Reply>}. Only code that sees all commands needs this class, such as an
 * admission rule or a simulator test. Immutable if the request is.
 *
 * <pre>{@code
 * group.admit((submitter, command) -> !command.is(CLOSE) || submitter.name().equals("admin"));
 * }</pre>
 */
public final class Command {
  private static final Command TICK = CommandType.TICK.command(true);

  private final CommandType<?, ?> type;
  private final Object request;

  Command(CommandType<?, ?> type, Object request) {
    this.type = type;
    this.request = request;
  }

  /** Returns the command that the leader proposes when a timer is due. See {@link Reply#tick}. */
  public static Command tick() {
    return TICK;
  }

  /** Returns a codec that encodes any command, and decodes the given types and the tick. */
  public static Codec<Command> codec(Collection<? extends CommandType<?, ?>> types) {
    Function<ByteBuffer, CommandType<?, ?>> finder = CommandType.finder(NameHeader.COMMAND, types);
    return Codec.of(
        command -> command.encode(command.type), bytes -> finder.apply(bytes).decodeCommand(bytes));
  }

  private <Q> byte[] encode(CommandType<Q, ?> own) {
    return own.requests().encode(request(own));
  }

  /** Returns the type. */
  public CommandType<?, ?> type() {
    return type;
  }

  /** Returns whether this command has a type of the given one's name. */
  public boolean is(CommandType<?, ?> other) {
    return type.name().equals(other.name());
  }

  /**
   * Returns the request.
   *
   * @throws IllegalArgumentException if this command has another type
   */
  @SuppressWarnings("unchecked") // Callers must use one pair of types for each command name.
  public <Q> Q request(CommandType<Q, ?> expected) {
    if (!is(expected)) {
      throw new IllegalArgumentException("this is " + type + ", not " + expected);
    }
    return (Q) request;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Command that
        && is(that.type)
        && Objects.deepEquals(request, that.request);
  }

  @Override
  public int hashCode() {
    return Arrays.deepHashCode(new Object[] {type.name(), request});
  }

  @Override
  public String toString() {
    return equals(TICK) ? "tick" : type.name() + " " + request;
  }
}
