package io.bowline.raft.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.util.Arrays;
import java.util.Collection;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/// The reply to a [Command], together with its [CommandType]. A caller that passes a type and a
/// request receives the value itself. No caller receives a [rejection][#rejection] as a reply,
/// because its call ends as [Outcome.NotCommitted]. Immutable if the value is.
public final class Reply {
  private static final Reply TICK = CommandType.TICK.reply(true);

  /// Must never change, because all replicas must cache the same bytes.
  private static final int MAX_REASON_BYTES = 1_024;

  /// The reasons with which a `RocksService` rejects the command of a faulty handler. Sessions
  /// store them, so they never change, and a reply needs no flag that an older node would lack.
  private static final Pattern HANDLER_FAILURE =
      Pattern.compile(
          "(the handler threw an exception|a value would read back changed); see the server's log"
              + "|the (writes exceed maxWriteBytes|reads exceed maxReadBytes)=\\d+:"
              + " split the work into several commands");

  /// The reasons with which a `RocksService` rejects a command for lack of a date. They never
  /// change either.
  private static final Pattern MISSING_DATE =
      Pattern.compile(
          "the date is unknown, because .+ check that the service calls usingDates\\(\\)"
              + "|dates need feature level 4: .+ raise-feature-level 4");

  /// The value of a rejection.
  private record Rejected(String reason) {
    @Override
    public String toString() {
      return "rejected: " + reason;
    }
  }

  private final CommandType<?, ?> type;
  private final Object value;

  Reply(CommandType<?, ?> type, Object value) {
    this.type = type;
    this.value = value;
  }

  /// Cuts the reason between two characters, so that the reply equals its decoded copy.
  static Reply rejecting(CommandType<?, ?> type, String reason) {
    ByteBuffer bytes = ByteBuffer.allocate(MAX_REASON_BYTES);
    UTF_8
        .newEncoder()
        .onMalformedInput(CodingErrorAction.REPLACE)
        .encode(CharBuffer.wrap(reason), bytes, true);
    return new Reply(type, new Rejected(Codec.utf8().decode(bytes.flip())));
  }

  /// Returns the reply to [Command#tick].
  public static Reply tick() {
    return TICK;
  }

  /// Returns a codec that encodes any reply, and decodes those of the given types and the tick.
  public static Codec<Reply> codec(Collection<? extends CommandType<?, ?>> types) {
    Function<ByteBuffer, CommandType<?, ?>> finder =
        CommandType.finder(NameHeader.COMMAND_REPLY, types);
    Function<ByteBuffer, CommandType<?, ?>> rejectionFinder =
        CommandType.finder(NameHeader.COMMAND_REJECTION, types);
    return Codec.of(
        reply -> reply.encode(reply.type),
        bytes ->
            rejectionIn(bytes)
                .map(reason -> rejectionFinder.apply(bytes).rejection(reason))
                .orElseGet(() -> finder.apply(bytes).decodeReply(bytes)));
  }

  /// Returns the reason if the bytes encode a rejection, which [CommandType#replies] cannot decode.
  /// Does not move the buffer's position.
  public static Optional<String> rejectionIn(ByteBuffer encoded) {
    return NameHeader.COMMAND_REJECTION.bodyIn(encoded).map(Codec.utf8()::decode);
  }

  private <A> byte[] encode(CommandType<?, A> own) {
    return value instanceof Rejected rejected
        ? NameHeader.COMMAND_REJECTION
            .prefix(own.name(), Codec.utf8(), "not a rejection")
            .encode(rejected.reason())
        : own.replies().encode(value(own));
  }

  /// Returns the type of the command.
  public CommandType<?, ?> type() {
    return type;
  }

  /// Returns the reason if the command was [rejected][Rejection], and so has no value.
  public Optional<String> rejection() {
    return value instanceof Rejected rejected ? Optional.of(rejected.reason()) : Optional.empty();
  }

  /// Returns the refusal that a call reports instead of this reply.
  ///
  /// @return empty unless the command was rejected. See [Refusal#ofRejection]
  public Optional<Refusal> refusal() {
    return rejection().map(Refusal::ofRejection);
  }

  static boolean isMissingDate(String reason) {
    return MISSING_DATE.matcher(reason).matches();
  }

  static boolean isHandlerFailure(String reason) {
    return HANDLER_FAILURE.matcher(reason).matches();
  }

  /// Returns the value.
  ///
  /// @throws IllegalArgumentException if this is the reply to another type of command
  /// @throws IllegalStateException if the command was rejected
  @SuppressWarnings("unchecked") // Callers must use one pair of types for each command name.
  public <A> A value(CommandType<?, A> expected) {
    if (!type.name().equals(expected.name())) {
      throw new IllegalArgumentException("this is a reply to " + type + ", not to " + expected);
    }
    if (value instanceof Rejected) {
      throw new IllegalStateException(type + " has no reply, because it was " + value);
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
