package io.bowline.raft.rocksdb;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.ServiceDeclaration;
import io.bowline.raft.SimulatableService;
import io.bowline.raft.StateMachineFactory;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import io.bowline.raft.validation.DeferredChecks;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/// A replicated service whose state is in [Table]s: its tables, commands, queries, timers and
/// application levels.
///
/// ```java
/// class Visits {
///   static final CommandType<String, Long> VISIT =
///       CommandType.of("visit", Codec.utf8(), Codec.int64());
///   static final QueryType<String, Long> COUNT =
///       QueryType.of("count", Codec.utf8(), Codec.int64());
///   static final Table<String, Long> COUNTS = Table.of("counts", KeyCodec.utf8(), Codec.int64());
///
///   static final RocksService SERVICE =
///       RocksService.of(COUNTS)
///           .command(VISIT, (guest, tx) -> tx.merge(COUNTS, guest, 1L, Long::sum))
///           .lookup(COUNT, (view, guest) -> view.get(COUNTS, guest).orElse(0L));
/// }
///
/// // On a host with autopilot, at every start:
/// var node = host.group(GroupId.of("visits"), Visits.SERVICE).directory(directory).open();
/// ```
///
/// Handlers must keep all state in the tables, and those of commands and timers must be
/// deterministic. To reject a command, throw a [Rejection]. [#of] describes what happens to a
/// command that throws another exception, or that is too large.
///
/// Immutable and thread-safe: each method returns a copy, and many groups may share a service.
public final class RocksService
    implements StateMachineFactory<Command, Reply>,
        SimulatableService<RocksStateMachine<Command, Reply>> {
  /// Each is 0 until it is set.
  private record Levels(int highest, int oldest) {}

  private final ServiceHandlers handlers;
  private final DeclaredTables tables;
  private final Levels levels;
  private final RocksConfig config;
  private final RejectionPolicy.Rules rejections;
  private final AtomicBoolean hasWarnedInSimulation = new AtomicBoolean();

  private RocksService(
      ServiceHandlers handlers,
      DeclaredTables tables,
      Levels levels,
      RocksConfig config,
      RejectionPolicy.Rules rejections) {
    this.handlers = handlers;
    this.tables = tables;
    this.levels = levels;
    this.config = config;
    this.rejections = rejections;
  }

  private RocksService with(ServiceHandlers changed) {
    return new RocksService(changed, tables, levels, config, rejections);
  }

  private RocksService with(DeclaredTables changed) {
    return new RocksService(handlers, changed, levels, config, rejections);
  }

  private RocksService with(RejectionPolicy.Rules changed) {
    return new RocksService(handlers, tables, levels, config, changed);
  }

  private RocksService with(Levels changed) {
    return new RocksService(handlers, tables, changed, config, rejections);
  }

  /// Starts a new service in which a bad command fails alone, instead of halting every replica.
  ///
  /// - The tables are declared, as with [#tables].
  /// - A handler's exception rejects its command, as with [#rejectingExceptions], which explains
  ///   the risk of divergence. Here that includes a checked exception. An [Error], an interrupt, a
  ///   storage error and a stored row that does not decode still halt the node.
  /// - Each command and timer may write 16 MiB and read 16 MiB, which suits a heap of 256 MiB or
  ///   more. These values never change, and do not depend on the heap.
  ///   [`maxWriteBytes`][#maxWriteBytes(int, long)] and [`maxReadBytes`][#maxReadBytes(int, long)]
  ///   replace them, from level 1 or from a later level.
  ///
  /// **A deployed service must not change from [#withoutSafeguards] to this method,** because the
  /// limits change results: an upgraded member would reject a command that the others apply. It
  /// keeps `withoutSafeguards()`, and adds each limit at a new application level.
  ///
  /// @throws IllegalArgumentException if two tables have the same name
  public static RocksService of(Table<?, ?>... tables) {
    return withoutSafeguards().with(RejectionPolicy.Rules.SAFE).tables(tables);
  }

  /// Starts a service that has no table checks and no limits, and whose node halts if a handler
  /// throws anything but a [Rejection]. A new service should start with [#of].
  public static RocksService withoutSafeguards() {
    return new RocksService(
        ServiceHandlers.EMPTY,
        DeclaredTables.NONE,
        new Levels(0, 0),
        RocksConfig.defaults(),
        RejectionPolicy.Rules.NONE);
  }

  /// Adds tables, and turns on the checks of docs/guide/releases.md#table-checks. The service must
  /// then declare every table and timer table that it uses:
  ///
  /// - A node refuses a database that has rows in any other table, as after a rename.
  /// - A node reports a table whose first or last rows do not decode.
  /// - Using any other table throws [in memory][#inMemory], and is reported on disk.
  ///
  /// @throws IllegalArgumentException if two tables have the same name, or one is retired
  public RocksService tables(Table<?, ?>... added) {
    return with(tables.withActive(List.of(added)).completed());
  }

  /// Declares timer tables that have no handler, because commands take their timers with
  /// [TimerTable#removeDue]. [#timers] declares the others.
  ///
  /// @throws IllegalArgumentException if two timer tables have the same name, or one is retired
  public RocksService timerTables(TimerTable<?>... added) {
    return with(tables.withActive(Stream.of(added).map(table -> table.slots).toList()));
  }

  /// Names tables that the service has given up on purpose. Their rows stay, and are not checked.
  /// Commands may still use such a table, in order to empty it.
  ///
  /// @throws IllegalArgumentException if a name is invalid, or is already declared or retired
  public RocksService retiredTables(String... names) {
    return with(tables.withRetired(List.of(names), /* areTimerTables= */ false));
  }

  /// Names timer tables that the service has given up on purpose. A node still refuses a database
  /// in which one has a pending timer, because only the older members would fire it. A [DateTable]
  /// is named `NAME@date` here, and a [CallTable] `NAME@call`. A call table that has had a call
  /// must stay in this list.
  ///
  /// @throws IllegalArgumentException if a name is invalid, or is already declared or retired
  public RocksService retiredTimerTables(String... names) {
    return with(tables.withRetired(List.of(names), /* areTimerTables= */ true));
  }

  /// Sets the highest application level that this version supports, in place of
  /// [io.bowline.raft.GroupBuilder#applicationLevel]. If both are set and differ, the group does
  /// not open.
  ///
  /// @param level at least 1. It is raised to the highest level that a command or a limit mentions
  /// @throws IllegalArgumentException if the level is below 1
  public RocksService applicationLevel(int level) {
    return with(new Levels(requireLevel("applicationLevel", level), levels.oldest()));
  }

  /// Sets the lowest application level whose commands this version can apply, in place of
  /// [io.bowline.raft.GroupBuilder#oldestApplicationLevel]. If both are set and differ, the group
  /// does not open.
  ///
  /// @param level from 1 to the [#applicationLevel]
  /// @throws IllegalArgumentException if the level is below 1
  public RocksService oldestApplicationLevel(int level) {
    return with(new Levels(levels.highest(), requireLevel("oldestApplicationLevel", level)));
  }

  private static int requireLevel(String setting, int level) {
    if (level < 1) {
      throw new IllegalArgumentException(setting + "=" + level + ": pass a level of at least 1");
    }
    return level;
  }

  /// Adds a command.
  ///
  /// @param handler applies a committed request, and returns its reply, which must not be null
  /// @throws IllegalArgumentException if the service has a command of that name
  public <Q, A> RocksService command(
      CommandType<Q, A> type, BiFunction<Q, RocksTransaction, A> handler) {
    return with(handlers.withCommand(type, requireNonNull(handler, "handler")));
  }

  /// Adds a query that reads a few keys, as [RocksQuery#lookup] describes.
  ///
  /// @throws IllegalArgumentException if the service has a query of that name
  public <Q, A> RocksService lookup(QueryType<Q, A> type, RocksQuery.Answerer<Q, A> answerer) {
    return with(handlers.withQuery(type, RocksQuery.lookup(type, answerer)));
  }

  /// Adds a query that may read many keys, as [RocksQuery#scan] describes.
  ///
  /// @throws IllegalArgumentException if the service has a query of that name
  public <Q, A> RocksService scan(QueryType<Q, A> type, RocksQuery.Answerer<Q, A> answerer) {
    return with(handlers.withQuery(type, RocksQuery.scan(type, answerer)));
  }

  /// Adds a set of timers. Due timers fire before the next command, which the leader supplies if no
  /// client does. They fire one at a time, by deadline and then by the name of their table. At most
  /// 1,000 fire before one command, so after a larger burst a command can see an overdue timer.
  ///
  /// @param handler applies the effect of a timer, which is already removed. It may set and cancel
  ///   timers, including due ones. After a [Rejection], the timer fires again a minute later
  /// @throws IllegalArgumentException if the service has timers of that name
  public <K> RocksService timers(TimerTable<K> table, BiConsumer<K, RocksTransaction> handler) {
    return with(handlers.withTimers(table, requireNonNull(handler, "handler"))).timerTables(table);
  }

  /// Adds a set of timers for instants, and implies [#usingDates]. They fire as
  /// [#timers(TimerTable, BiConsumer)] describes, and wait while the date is unknown.
  ///
  /// @throws IllegalArgumentException if the service has a date table of that name
  public <K> RocksService timers(DateTable<K> table, BiConsumer<K, RocksTransaction> handler) {
    return timers(table.timers, handler).usingDates();
  }

  /// Adds a set of calls to another system. The group needs feature level 4, and the function that
  /// [performs][io.bowline.raft.GroupBuilder#performing] them. A deployed service may start the
  /// calls only from a new application level on.
  ///
  /// @param handler applies each result exactly once, within the limits of a timer's handler
  /// @throws IllegalArgumentException if the service has a call table of that name
  public <Q, R> RocksService calls(CallTable<Q, R> table, CallTable.ResultHandler<Q, R> handler) {
    return with(handlers.withCalls(table, requireNonNull(handler, "handler")))
        .with(tables.withActive(List.of(table.requests)));
  }

  /// Makes the hosts compare their wall clocks, so that [RocksTransaction#now] has a date. The
  /// group needs feature level 4, and opens only on a transport that supports host messages. A
  /// deployed service may add this call in any release, and use the date from a new application
  /// level on.
  public RocksService usingDates() {
    return with(handlers.usingDates());
  }

  /// Treats a handler's other [RuntimeException]s like a [Rejection] with a fixed reason, instead
  /// of halting the node. They are counted in `bowline.database.handler.exceptions`, and logged
  /// once a minute for each handler. The node still halts on a storage error, an [Error], an
  /// interrupt, or data that does not decode. A service from [#of] does not need this call.
  ///
  /// **This trades a halt for a risk of divergence.** If only an upgraded member throws, it rejects
  /// a command that the others apply. Without this option it halts, and a rollback loses nothing.
  /// For the same reason, the fix of a handler that has thrown must take effect only at a new
  /// [application level][RocksTransaction#applicationLevel].
  public RocksService rejectingExceptions() {
    return with(rejections.rejectingUnchecked());
  }

  /// Limits the writes of each command and timer of a new service. A deployed service must use
  /// [#maxWriteBytes(int, long)] instead, which describes the limit.
  ///
  /// @throws IllegalArgumentException as that method does
  public RocksService maxWriteBytes(long bytes) {
    return maxWriteBytes(1, bytes);
  }

  /// Limits the writes of each command and timer, which stay on the heap until their batch ends.
  /// Above the limit, every replica rejects the command, even if the handler catches the
  /// [Rejection], and reports it as [#rejectingExceptions] does. The default is 16 MiB after [#of],
  /// and no limit after [#withoutSafeguards].
  ///
  /// Each distinct key that a handler writes or deletes counts with its table's name, its last
  /// value and 129 more bytes. Setting a timer writes up to five keys. Once the timers before a
  /// command have together exceeded the limit, the other due timers wait for the next command.
  ///
  /// @param sinceLevel the first application level with this limit, which the service then
  ///   supports. The limit changes results, so use a level that no group has reached, and keep the
  ///   calls for earlier levels
  /// @param bytes at least 1,024, and at most about a tenth of the smallest heap
  /// @throws IllegalArgumentException if a value is too low, or the level already has a limit
  public RocksService maxWriteBytes(int sinceLevel, long bytes) {
    return with(
        rejections.withWriteLimits(
            plusLimit("maxWriteBytes", rejections.writeLimits(), sinceLevel, bytes)));
  }

  /// Limits the reads of each command and timer of a new service. A deployed service must use
  /// [#maxReadBytes(int, long)] instead, which describes the limit.
  ///
  /// @throws IllegalArgumentException as that method does
  public RocksService maxReadBytes(long bytes) {
    return maxReadBytes(1, bytes);
  }

  /// Limits the reads of each command and timer, because a handler may keep every row on the heap,
  /// as `scan(table).toList()` does. Above the limit, every replica rejects the command, even if
  /// the handler catches the [Rejection], and reports it as [#rejectingExceptions] does. After
  /// [#of], the default is the larger of 16 MiB and the write limit. After [#withoutSafeguards],
  /// there is no limit by default.
  ///
  /// Each row that `get`, `scan` or `keys` returns counts every time, with its table's name, its
  /// encoded key, its encoded value (except for `keys`) and 129 more bytes. That includes the reads
  /// of `merge`, `remove` and a handler's [TimerTable] calls. A rollback does not reset the count.
  /// Missing keys and queries cost nothing. Once the timers before a command have together exceeded
  /// the limit, the other due timers wait for the next command, and the node logs a warning.
  ///
  /// **Under this limit, what a handler reads is behaviour,** so change it only at a new
  /// application level. Use nested loops, and no `Stream.flatMap`, in a handler that reads, because
  /// JDKs differ in how many rows such a stream reads.
  ///
  /// @param sinceLevel as for [#maxWriteBytes(int, long)]
  /// @param bytes at least 1,024, and at most about a tenth of the smallest heap
  /// @throws IllegalArgumentException if a value is too low, or the level already has a read limit
  public RocksService maxReadBytes(int sinceLevel, long bytes) {
    return with(
        rejections.withReadLimits(
            plusLimit("maxReadBytes", rejections.readLimits(), sinceLevel, bytes)));
  }

  private static NavigableMap<Integer, Long> plusLimit(
      String setting, NavigableMap<Integer, Long> limits, int sinceLevel, long bytes) {
    if (bytes < 1_024) {
      throw new IllegalArgumentException(setting + "=" + bytes + ": pass at least 1024 bytes");
    }
    NavigableMap<Integer, Long> copy = new TreeMap<>(limits);
    if (copy.put(requireLevel("sinceLevel", sinceLevel), bytes) != null) {
      throw new IllegalArgumentException(
          setting + " is already set for level " + sinceLevel + ": change it at a new level");
    }
    return copy;
  }

  /// Sets the memory and options of the databases that this service opens.
  public RocksService config(RocksConfig settings) {
    return new RocksService(
        handlers, tables, levels, requireNonNull(settings, "settings"), rejections);
  }

  /// Opens or creates a database. A group calls this method itself.
  ///
  /// @throws IOException as [RocksStateMachine#open(Path, RocksApplication, RocksConfig)] does
  @Override
  public RocksStateMachine<Command, Reply> open(Path directory) throws IOException {
    return RocksStateMachine.open(directory, newApplication(), config);
  }

  /// Creates an empty state machine for the simulator; see [RocksStateMachine#inMemory].
  @Override
  public RocksStateMachine<Command, Reply> inMemory() {
    return RocksStateMachine.inMemory(newApplication());
  }

  @Override
  public long stateHash(RocksStateMachine<Command, Reply> machine) {
    return machine.stateHash();
  }

  @Override
  public RocksStateMachine<Command, Reply> afterCrash(RocksStateMachine<Command, Reply> machine) {
    return machine.afterCrash();
  }

  TypedApplication newApplication() {
    DeferredChecks.runAll(); // A unit test opens no group.
    int impliedLevel =
        handlers.commands().values().stream()
            .mapToInt(command -> command.type().impliedLevel())
            .reduce(rejections.impliedLevel(), Math::max);
    ServiceDeclaration declaration =
        new ServiceDeclaration(
            levels.highest(),
            impliedLevel,
            levels.oldest(),
            tables.keyShapes(),
            tables.retiredLabels(),
            handlers.usesDates());
    return new TypedApplication(handlers, tables, declaration, rejections, hasWarnedInSimulation);
  }
}
