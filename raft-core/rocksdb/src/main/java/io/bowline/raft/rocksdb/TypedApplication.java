package io.bowline.raft.rocksdb;

import static java.util.Collections.emptySortedMap;
import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Runs the handlers of a {@link RocksService}. The maps are sorted by name, so that the order of
 * the declarations cannot affect the state, and are never modified.
 */
record TypedApplication(
    SortedMap<String, CommandHandler<?, ?>> commands,
    SortedMap<String, RocksQuery<?, ?>> queriesByName,
    SortedMap<String, TimerHandler<?>> timers)
    implements TimedRocksApplication<Command, Reply> {
  static final TypedApplication EMPTY =
      new TypedApplication(emptySortedMap(), emptySortedMap(), emptySortedMap());

  /** Must never change, because all releases must fire the same timers at the same entry. */
  private static final int MAX_TIMERS_PER_COMMAND = 1_000;

  record CommandHandler<Q, A>(CommandType<Q, A> type, BiFunction<Q, RocksTransaction, A> handler) {
    Reply apply(Command command, RocksTransaction tx) {
      return type.reply(handler.apply(command.request(type), tx));
    }
  }

  record TimerHandler<K>(TimerTable<K> table, BiConsumer<K, RocksTransaction> handler) {
    void fireFirst(RocksTransaction tx) {
      K key = table.removeDue(tx, 1).get(0);
      tx.keepChanges();
      handler.accept(key, tx);
      tx.keepChanges();
    }
  }

  <Q, A> TypedApplication withCommand(
      CommandType<Q, A> type, BiFunction<Q, RocksTransaction, A> handler) {
    return new TypedApplication(
        plus(commands, "command", type.name(), new CommandHandler<>(type, handler)),
        queriesByName,
        timers);
  }

  TypedApplication withQuery(QueryType<?, ?> type, RocksQuery<?, ?> query) {
    return new TypedApplication(commands, plus(queriesByName, "query", type.name(), query), timers);
  }

  <K> TypedApplication withTimers(TimerTable<K> table, BiConsumer<K, RocksTransaction> handler) {
    return new TypedApplication(
        commands,
        queriesByName,
        plus(timers, "timer table", table.name, new TimerHandler<>(table, handler)));
  }

  private static <V> SortedMap<String, V> plus(
      SortedMap<String, V> handlers, String kind, String name, V handler) {
    SortedMap<String, V> copy = new TreeMap<>(handlers);
    if (copy.put(name, handler) != null) {
      throw new IllegalArgumentException(
          "the service already has a " + kind + " '" + name + "': give each its own name");
    }
    return copy;
  }

  List<CommandType<?, ?>> commandTypes() {
    return commands.values().stream().<CommandType<?, ?>>map(CommandHandler::type).toList();
  }

  @Override
  public Reply apply(Command command, RocksTransaction tx) {
    for (int fired = 0; fired < MAX_TIMERS_PER_COMMAND; fired++) {
      TimerHandler<?> due = earliest(tx, tx.timeNanos());
      if (due == null) {
        break;
      }
      due.fireFirst(tx);
    }
    return command.equals(tick())
        ? Reply.tick()
        : requireNonNull(commands.get(command.type().name()), "the command has no handler")
            .apply(command, tx);
  }

  /** Returns the timers with the earliest deadline, if that is at most {@code limit}. */
  private @Nullable TimerHandler<?> earliest(RocksView view, long limit) {
    TimerHandler<?> found = null;
    long earliest = limit;
    for (TimerHandler<?> candidate : timers.values()) {
      OptionalLong next = candidate.table().nextDeadline(view);
      if (next.isPresent()
          && (found == null ? next.getAsLong() <= limit : next.getAsLong() < earliest)) {
        found = candidate;
        earliest = next.getAsLong();
      }
    }
    return found;
  }

  @Override
  public OptionalLong nextDeadline(RocksView view) {
    TimerHandler<?> first = earliest(view, Long.MAX_VALUE);
    return first == null ? OptionalLong.empty() : first.table().nextDeadline(view);
  }

  @Override
  public Command tick() {
    return Command.tick();
  }

  @Override
  public List<RocksQuery<?, ?>> queries() {
    return List.copyOf(queriesByName.values());
  }
}
