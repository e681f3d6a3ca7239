package io.bowline.raft.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A request together with its [CommandType]. A service with typed commands runs on a
/// `RaftNode<Command, Reply>`. Only code that sees all commands needs this class, such as an
/// admission rule or a simulator test. Immutable if the request is.
///
/// ```java
/// group.admit((submitter, command) -> !command.is(CLOSE) || submitter.name().equals("admin"));
/// ```
public final class Command {
  private static final Command TICK = CommandType.TICK.command(true);

  private final CommandType<?, ?> type;
  private final Object request;

  /// The bytes that this command was decoded from, if its type has earlier requests. Older members
  /// would get these bytes, and encoding the request again can give others.
  private final byte @Nullable [] received;

  Command(CommandType<?, ?> type, Object request) {
    this(type, request, null);
  }

  private Command(CommandType<?, ?> type, Object request, byte @Nullable [] received) {
    this.type = type;
    this.request = request;
    this.received = received;
  }

  Command receivedAs(byte[] bytes) {
    return new Command(type, request, bytes);
  }

  /// Returns the command that the leader proposes when a timer is due. See [Reply#tick].
  public static Command tick() {
    return TICK;
  }

  /// For the library: wraps one of its own commands. A node refuses it from every caller.
  public static Command builtIn(byte[] content) {
    return CommandType.BUILT_IN.command(content);
  }

  /// Returns whether the leader created this command for the library, for example to correct the
  /// date. A state machine that wraps a `RocksService` must pass it on unchanged.
  public boolean isBuiltIn() {
    return is(CommandType.BUILT_IN);
  }

  /// Returns a codec that encodes any command, and decodes the given types and the library's.
  public static Codec<Command> codec(Collection<? extends CommandType<?, ?>> types) {
    return new TypedCodec(List.copyOf(types), CommandType.finder(NameHeader.COMMAND, types));
  }

  record TypedCodec(List<CommandType<?, ?>> types, Function<ByteBuffer, CommandType<?, ?>> finder)
      implements Codec<Command> {
    @Override
    public byte[] encode(Command command) {
      return command.encode(command.type);
    }

    @Override
    public Command decode(ByteBuffer bytes) {
      return finder.apply(bytes).decodeCommand(bytes);
    }
  }

  /// Decodes the request with each [earlier codec][CommandType#before] that a member may still use
  /// at the group's application level. The leader calls this before it proposes a command.
  ///
  /// @throws RuntimeException if such a codec throws it, or returns null
  public void requireDecodableAt(int applicationLevel) {
    for (Codec<?> earlier : type.earlierRequestsAt(applicationLevel)) {
      ByteBuffer bytes = ByteBuffer.wrap(received != null ? received : encode(type));
      ByteBuffer body = NameHeader.COMMAND.bodyIn(bytes).orElseThrow();
      Objects.requireNonNull(
          earlier.decode(body.slice().asReadOnlyBuffer()), "the earlier codec returned null");
    }
  }

  private <Q> byte[] encode(CommandType<Q, ?> own) {
    return own.requests().encode(request(own));
  }

  /// Returns the type.
  public CommandType<?, ?> type() {
    return type;
  }

  /// Returns whether this command has a type of the given one's name.
  public boolean is(CommandType<?, ?> other) {
    return type.name().equals(other.name());
  }

  /// Returns the request.
  ///
  /// @throws IllegalArgumentException if this command has another type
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
    if (isBuiltIn()) {
      return "built-in command";
    }
    return equals(TICK) ? "tick" : type.name() + " " + request;
  }
}
