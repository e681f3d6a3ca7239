package io.bowline.raft.rocksdb;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.StateMachineFactory;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;

/**
 * A replicated service whose state is in {@link Table}s: its commands, queries and timers.
 *
 * <pre>{@code
 * class Visits {
 *   static final CommandType<String, Long> VISIT =
 *       CommandType.of("visit", Codec.utf8(), Codec.int64());
 *   static final QueryType<String, Long> COUNT =
 *       QueryType.of("count", Codec.utf8(), Codec.int64());
 *   static final Table<String, Long> COUNTS = Table.of("counts", KeyCodec.utf8(), Codec.int64());
 *
 *   static final RocksService SERVICE =
 *       RocksService.create()
 *           .command(VISIT, (guest, tx) -> tx.merge(COUNTS, guest, 1L, Long::sum))
 *           .lookup(COUNT, (view, guest) -> view.get(COUNTS, guest).orElse(0L));
 * }
 *
 * // On a host with autopilot, at every start:
 * var node = host.group(GroupId.of("visits"), Visits.SERVICE).directory(directory).open();
 * }</pre>
 *
 * <p>Handlers must keep all state in the tables, and those of commands and timers must be
 * deterministic. To reject a command, throw a {@link Rejection}. Any other exception rolls back the
 * batch and halts the node, unless the service is {@link #rejectingExceptions}.
 *
 * <p>Immutable and thread-safe: each method returns a copy, and many groups may share a service.
 */
public final class RocksService implements StateMachineFactory<Command, Reply> {
  private final ServiceHandlers handlers;
  private final RocksConfig config;
  private final boolean rejectsExceptions;

  private RocksService(ServiceHandlers handlers, RocksConfig config, boolean rejectsExceptions) {
    this.handlers = handlers;
    this.config = config;
    this.rejectsExceptions = rejectsExceptions;
  }

  private RocksService with(ServiceHandlers changed) {
    return new RocksService(changed, config, rejectsExceptions);
  }

  /** Returns a service without commands, and with {@link RocksConfig#defaults}. */
  public static RocksService create() {
    return new RocksService(ServiceHandlers.EMPTY, RocksConfig.defaults(), false);
  }

  /**
   * Adds a command.
   *
   * @param handler applies a committed request, and returns its reply, which must not be null
   * @throws IllegalArgumentException if the service has a command of that name
   */
  public <Q, A> RocksService command(
      CommandType<Q, A> type, BiFunction<Q, RocksTransaction, A> handler) {
    return with(handlers.withCommand(type, requireNonNull(handler, "handler")));
  }

  /**
   * Adds a query that reads a few keys, as {@link RocksQuery#lookup} describes.
   *
   * @throws IllegalArgumentException if the service has a query of that name
   */
  public <Q, A> RocksService lookup(QueryType<Q, A> type, RocksQuery.Answerer<Q, A> answerer) {
    return with(handlers.withQuery(type, RocksQuery.lookup(type, answerer)));
  }

  /**
   * Adds a query that may read many keys, as {@link RocksQuery#scan} describes.
   *
   * @throws IllegalArgumentException if the service has a query of that name
   */
  public <Q, A> RocksService scan(QueryType<Q, A> type, RocksQuery.Answerer<Q, A> answerer) {
    return with(handlers.withQuery(type, RocksQuery.scan(type, answerer)));
  }

  /**
   * Adds a set of timers. Due timers fire before the next command, which the leader supplies if no
   * client does. They fire one at a time, by deadline and then by the name of their table. At most
   * 1,000 fire before one command, so after a larger burst a command can see an overdue timer.
   *
   * @param handler applies the effect of a timer, which is already removed. It may set and cancel
   *     timers, including due ones. After a {@link Rejection}, the timer fires again a minute later
   * @throws IllegalArgumentException if the service has timers of that name
   */
  public <K> RocksService timers(TimerTable<K> table, BiConsumer<K, RocksTransaction> handler) {
    return with(handlers.withTimers(table, requireNonNull(handler, "handler")));
  }

  /**
   * Treats a handler's other {@link RuntimeException}s like a {@link Rejection} with a fixed
   * reason, instead of halting the node. They are counted in {@code
   * bowline.database.handler.exceptions}, and logged once a minute for each handler. The node still
   * halts on a storage error, an {@link Error}, an interrupt, or data that does not decode.
   *
   * <p><b>This trades a halt for a risk of divergence.</b> If only an upgraded member throws, it
   * rejects a command that the others apply. Without this option it halts, and a rollback loses
   * nothing. For the same reason, the fix of a handler that has thrown must take effect only at a
   * new {@linkplain RocksTransaction#applicationLevel application level}.
   */
  public RocksService rejectingExceptions() {
    return new RocksService(handlers, config, true);
  }

  /** Sets the memory and options of the databases that this service opens. */
  public RocksService config(RocksConfig settings) {
    return new RocksService(handlers, requireNonNull(settings, "settings"), rejectsExceptions);
  }

  /**
   * Opens or creates a database. A group calls this method itself.
   *
   * @throws IOException as {@link RocksStateMachine#open(Path, RocksApplication, RocksConfig)} does
   */
  @Override
  public RocksStateMachine<Command, Reply> open(Path directory) throws IOException {
    return RocksStateMachine.open(
        directory, new TypedApplication(handlers, rejectsExceptions), config);
  }

  /** Creates an empty state machine for the simulator; see {@link RocksStateMachine#inMemory}. */
  public RocksStateMachine<Command, Reply> inMemory() {
    return RocksStateMachine.inMemory(new TypedApplication(handlers, rejectsExceptions));
  }
}
