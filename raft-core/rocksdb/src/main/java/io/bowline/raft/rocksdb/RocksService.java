package io.bowline.raft.rocksdb;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.StateMachineFactory;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;

/**
 * A replicated service whose state is in {@link Table}s: its commands, queries and timers.
 *
 * <pre>{@code
 * static final RocksService BANK =
 *     RocksService.create()
 *         .command(DEPOSIT, (in, tx) -> tx.merge(CENTS, in.account(), in.cents(), Long::sum))
 *         .lookup(BALANCE, (view, account) -> view.get(CENTS, account).orElse(0L))
 *         .timers(HOLDS, (account, tx) -> tx.delete(HELD, account));
 *
 * RaftNode<Command, Reply> node = host.group(id, BANK).directory(path).resume();
 * }</pre>
 *
 * <p>Handlers must keep all state in the tables, and those of commands and timers must be
 * deterministic. If one of those throws, its batch is rolled back and the node halts. To reject a
 * command, return an error value.
 *
 * <p>Immutable and thread-safe: each method returns a copy, and many groups may share a service.
 */
public final class RocksService implements StateMachineFactory<Command, Reply> {
  private final TypedApplication application;
  private final RocksConfig config;

  private RocksService(TypedApplication application, RocksConfig config) {
    this.application = application;
    this.config = config;
  }

  /** Returns a service without commands, and with {@link RocksConfig#defaults}. */
  public static RocksService create() {
    return new RocksService(TypedApplication.EMPTY, RocksConfig.defaults());
  }

  /**
   * Adds a command.
   *
   * @param handler applies a committed request, and returns its reply, which must not be null
   * @throws IllegalArgumentException if the service has a command of that name
   */
  public <Q, A> RocksService command(
      CommandType<Q, A> type, BiFunction<Q, RocksTransaction, A> handler) {
    return new RocksService(
        application.withCommand(type, requireNonNull(handler, "handler")), config);
  }

  /**
   * Adds a query that reads a few keys, as {@link RocksQuery#lookup} describes.
   *
   * @throws IllegalArgumentException if the service has a query of that name
   */
  public <Q, A> RocksService lookup(QueryType<Q, A> type, RocksQuery.Answerer<Q, A> answerer) {
    return new RocksService(application.withQuery(type, RocksQuery.lookup(type, answerer)), config);
  }

  /**
   * Adds a query that may read many keys, as {@link RocksQuery#scan} describes.
   *
   * @throws IllegalArgumentException if the service has a query of that name
   */
  public <Q, A> RocksService scan(QueryType<Q, A> type, RocksQuery.Answerer<Q, A> answerer) {
    return new RocksService(application.withQuery(type, RocksQuery.scan(type, answerer)), config);
  }

  /**
   * Adds a set of timers. Due timers fire before the next command, which the leader supplies if no
   * client does. They fire one at a time, by deadline and then by the name of their table. At most
   * 1,000 fire before one command, so after a larger burst a command can see an overdue timer.
   *
   * @param handler applies the effect of a timer, which is already removed. It may set and cancel
   *     timers, including due ones
   * @throws IllegalArgumentException if the service has timers of that name
   */
  public <K> RocksService timers(TimerTable<K> table, BiConsumer<K, RocksTransaction> handler) {
    return new RocksService(
        application.withTimers(table, requireNonNull(handler, "handler")), config);
  }

  /** Sets the memory and options of the databases that this service opens. */
  public RocksService config(RocksConfig settings) {
    return new RocksService(application, requireNonNull(settings, "settings"));
  }

  /**
   * Opens or creates a database. A group calls this method itself.
   *
   * @throws IOException as {@link RocksStateMachine#open(Path, RocksApplication, RocksConfig)} does
   */
  @Override
  public RocksStateMachine<Command, Reply> open(Path directory) throws IOException {
    return RocksStateMachine.open(directory, application, config);
  }

  /** Creates an empty state machine for the simulator; see {@link RocksStateMachine#inMemory}. */
  public RocksStateMachine<Command, Reply> inMemory() {
    return RocksStateMachine.inMemory(application);
  }
}
