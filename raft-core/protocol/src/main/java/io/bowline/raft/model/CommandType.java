package io.bowline.raft.model;

import static java.util.Objects.requireNonNull;

import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/// A named command with its own request and reply types. Declare it as a constant that the service
/// and its callers share. Immutable and thread-safe.
///
/// ```java
/// static final CommandType<Deposit, Long> DEPOSIT =
///     CommandType.of("deposit", JacksonCodec.stable(Deposit.class), Codec.int64());
///
/// long balance = client.submitAndWait(DEPOSIT, new Deposit("ada", 5)).orElseThrow();
/// ```
///
/// The name travels with the request, and selects the handler. The leader refuses a command as
/// [Refusal.Invalid], before it reaches the log, if the name is unknown, the request does not
/// decode, or the group has not reached the command's [level][#since].
///
/// @param <Q> the request type
/// @param <A> the reply type
public final class CommandType<Q, A> {
  private static final Codec<Boolean> EMPTY = Codec.of(_ -> new byte[0], _ -> true);

  /// No application can declare the empty name.
  static final CommandType<Boolean, Boolean> TICK = create("", EMPTY, EMPTY);

  /// No application can declare a name with a slash, and a release before level 4 refuses it.
  static final CommandType<byte[], Boolean> BUILT_IN = create("/", Codec.bytes(), EMPTY);

  private final String name;
  private final Codec<Q> requests;
  private final Codec<A> replies;
  private final int level;

  /// The request codecs of older versions, by the level that replaced each. Never modified.
  private final NavigableMap<Integer, Codec<?>> earlierRequests;

  private CommandType(
      String name,
      Codec<Q> requests,
      Codec<A> replies,
      int level,
      NavigableMap<Integer, Codec<?>> earlierRequests) {
    this.name = name;
    this.requests = requests;
    this.replies = replies;
    this.level = level;
    this.earlierRequests = earlierRequests;
  }

  /// Declares a command type.
  ///
  /// @param name 1 to 64 ASCII letters, digits, dots, dashes or underscores; unique within a group.
  ///   The log stores it, so it must never change
  /// @param requests must decode every request that the log may still hold
  /// @param replies must encode a reply to the same bytes on every replica
  /// @throws IllegalArgumentException if the name is invalid, or [Codec#checkType] fails
  public static <Q, A> CommandType<Q, A> of(String name, Codec<Q> requests, Codec<A> replies) {
    NameHeader.requireValidName("command", name);
    requireNonNull(requests, "requests").checkType();
    return create(name, requests, requireNonNull(replies, "replies"));
  }

  private static <Q, A> CommandType<Q, A> create(String name, Codec<Q> requests, Codec<A> replies) {
    String problem =
        "the bytes are not of command '" + name + "'. Does the group use CommandTypes?";
    return new CommandType<>(
        name,
        NameHeader.COMMAND.prefix(name, requests, problem),
        NameHeader.COMMAND_REPLY.prefix(name, Codec.withReplyFallback(replies), problem),
        1,
        Collections.emptyNavigableMap());
  }

  /// Returns a copy that the leader refuses until the group has reached an application level. Use
  /// it for every command that you add to a running service, because a member that is not upgraded
  /// yet halts on an unknown command. A node supports the highest level among its commands.
  ///
  /// @param applicationLevel at least 1, which is the default
  /// @throws IllegalArgumentException if the level is below 1
  public CommandType<Q, A> since(int applicationLevel) {
    if (applicationLevel < 1) {
      throw new IllegalArgumentException(
          "since(" + applicationLevel + ") of " + this + ": pass a level of at least 1");
    }
    return new CommandType<>(name, requests, replies, applicationLevel, earlierRequests);
  }

  /// Returns a copy whose request has changed at an application level, for example by a new field.
  /// Until the group reaches that level, the leader refuses each request that the earlier codec
  /// cannot decode, because it would halt the members that are not upgraded yet. A node that has
  /// this command supports that level. Call this method once for each change.
  ///
  /// @param applicationLevel the first level of the changed request; at least 2
  /// @param earlier the codec that the older version passed to [#of]. Only `decode` is called, on
  ///   any thread
  /// @throws IllegalArgumentException if the level is below 2, or already has an earlier codec
  public CommandType<Q, A> before(int applicationLevel, Codec<?> earlier) {
    if (applicationLevel < 2 || earlierRequests.containsKey(applicationLevel)) {
      throw new IllegalArgumentException(
          "before("
              + applicationLevel
              + ") of "
              + this
              + ": pass each level once, and none below 2");
    }
    NavigableMap<Integer, Codec<?>> all = new TreeMap<>(earlierRequests);
    all.put(applicationLevel, requireNonNull(earlier, "earlier"));
    return new CommandType<>(name, requests, replies, level, all);
  }

  /// Returns the highest level that was passed to [#since] or [#before], or 1.
  public int impliedLevel() {
    return earlierRequests.isEmpty() ? level : Math.max(level, earlierRequests.lastKey());
  }

  /// Returns the request codecs of the older versions that may run in a group at this level.
  Collection<Codec<?>> earlierRequestsAt(int groupLevel) {
    return earlierRequests.tailMap(groupLevel, false).values();
  }

  /// Returns the name.
  public String name() {
    return name;
  }

  /// Returns the lowest application level at which the leader accepts this command.
  public int level() {
    return level;
  }

  /// Returns the codec for requests as they are sent, including the header with the name.
  public Codec<Q> requests() {
    return requests;
  }

  /// Returns the codec for replies as they are sent, including the header with the name.
  public Codec<A> replies() {
    return replies;
  }

  /// Pairs this type with a request, for code that takes any command, such as the simulator.
  public Command command(Q request) {
    return new Command(this, requireNonNull(request, () -> "the request of " + this + " is null"));
  }

  /// Pairs this type with a reply, for code that takes any reply, such as a simulator's model.
  public Reply reply(A value) {
    return new Reply(this, requireNonNull(value, () -> "the reply to " + this + " is null"));
  }

  /// Returns the reply to a command whose handler throws a [Rejection] with this reason.
  public Reply rejection(String reason) {
    return Reply.rejecting(this, requireNonNull(reason, "reason"));
  }

  @Override
  public String toString() {
    if (name.equals(BUILT_IN.name)) {
      return "a built-in command";
    }
    return name.isEmpty() ? "the tick" : "command '" + name + "'";
  }

  /// Returns the command name in an encoded request, or empty if the request is not a typed
  /// command. The library's own timer command has an empty name. Does not move the buffer's
  /// position.
  public static Optional<String> nameOf(ByteBuffer request) {
    return NameHeader.COMMAND.nameIn(request);
  }

  Command decodeCommand(ByteBuffer bytes) {
    if (earlierRequests.isEmpty()) {
      return command(requests.decode(bytes));
    }
    byte[] received = new byte[bytes.remaining()];
    bytes.duplicate().get(received);
    return command(requests.decode(bytes)).receivedAs(received);
  }

  Reply decodeReply(ByteBuffer bytes) {
    return reply(replies.decode(bytes));
  }

  /// Returns a function that finds the type that encoded bytes name in their header.
  static Function<ByteBuffer, CommandType<?, ?>> finder(
      NameHeader header, Collection<? extends CommandType<?, ?>> types) {
    Map<String, CommandType<?, ?>> byName = new TreeMap<>();
    types.forEach(type -> byName.put(type.name(), type));
    Map<String, CommandType<?, ?>> reserved = Map.of(TICK.name, TICK, BUILT_IN.name, BUILT_IN);
    return bytes -> {
      String name = header.nameIn(bytes).orElse(null);
      if (name == null) {
        throw new ConfigException(
            "this service takes only CommandTypes, but the command is a plain one. If it is in the"
                + " log, start the previous version again, and see"
                + " docs/guide/low-level.md#switch-to-typed-commands");
      }
      CommandType<?, ?> type = byName.getOrDefault(name, reserved.get(name));
      if (type == null) {
        throw new ConfigException(
            "the service has no command '"
                + name.replaceAll("[^\\w.-]", "?")
                + "'. Add a handler on every node, or use one of "
                + byName.keySet());
      }
      return type;
    };
  }
}
