package io.bowline.raft.rocksdb;

import static java.util.Collections.emptySortedMap;

import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;

/// The handlers of a [RocksService]. The maps are sorted by name, so that the order of the
/// declarations cannot affect the state, and are never modified.
record ServiceHandlers(
    SortedMap<String, CommandHandler<?, ?>> commands,
    SortedMap<String, RocksQuery<?, ?>> queries,
    SortedMap<String, TimerHandler<?>> timers,
    SortedMap<String, CallHandler<?, ?>> calls,
    boolean usesDates) {
  static final ServiceHandlers EMPTY =
      new ServiceHandlers(
          emptySortedMap(), emptySortedMap(), emptySortedMap(), emptySortedMap(), false);

  record CommandHandler<Q, A>(CommandType<Q, A> type, BiFunction<Q, RocksTransaction, A> handler) {
    Reply apply(Command command, RocksTransaction tx) {
      return type.reply(handler.apply(command.request(type), tx));
    }
  }

  record TimerHandler<K>(TimerTable<K> table, BiConsumer<K, RocksTransaction> handler) {}

  record CallHandler<Q, R>(CallTable<Q, R> table, CallTable.ResultHandler<Q, R> handler) {}

  <Q, A> ServiceHandlers withCommand(
      CommandType<Q, A> type, BiFunction<Q, RocksTransaction, A> handler) {
    return new ServiceHandlers(
        plus(commands, "command", type.name(), new CommandHandler<>(type, handler)),
        queries,
        timers,
        calls,
        usesDates);
  }

  ServiceHandlers usingDates() {
    return new ServiceHandlers(commands, queries, timers, calls, true);
  }

  ServiceHandlers withQuery(QueryType<?, ?> type, RocksQuery<?, ?> query) {
    return new ServiceHandlers(
        commands, plus(queries, "query", type.name(), query), timers, calls, usesDates);
  }

  <K> ServiceHandlers withTimers(TimerTable<K> table, BiConsumer<K, RocksTransaction> handler) {
    return new ServiceHandlers(
        commands,
        queries,
        plus(timers, "timer table", table.name, new TimerHandler<>(table, handler)),
        calls,
        usesDates);
  }

  <Q, R> ServiceHandlers withCalls(CallTable<Q, R> table, CallTable.ResultHandler<Q, R> handler) {
    return new ServiceHandlers(
        commands,
        queries,
        timers,
        plus(calls, "call table", table.name(), new CallHandler<>(table, handler)),
        usesDates);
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
}
