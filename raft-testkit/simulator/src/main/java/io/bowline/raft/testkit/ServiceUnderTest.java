package io.bowline.raft.testkit;

import io.bowline.raft.CallPerformer;
import io.bowline.raft.CallType;
import io.bowline.raft.DurableState;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.LeaderTask;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.SimulatableService;
import io.bowline.raft.StateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import io.bowline.raft.runtime.call.CallStore;
import io.bowline.raft.runtime.date.GroupDate;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.service.HandlerFailureSource;
import io.bowline.raft.runtime.service.TimerFailedException;
import io.bowline.raft.testkit.checks.model.GeneratorModel;
import io.bowline.raft.testkit.checks.model.LateReadCheck.StagedTransition;
import io.bowline.raft.testkit.cluster.process.ObservedLeaderTask;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.FakeSystem;
import io.bowline.raft.testkit.service.QueryWorkload;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.service.ResultModel;
import io.bowline.raft.testkit.service.Served;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Builds an [Application] from a state machine, a client workload and correctness conditions.
///
/// Configuration is not thread-safe and must finish before the first run. After that, any number of
/// runs may share the instance.
///
/// @param <C> the command and query type
/// @param <R> the reply type
/// @param <M> the state machine type
public final class ServiceUnderTest<C, R, M extends StateMachine<C, R>>
    implements Application<C, R> {
  /// The factories' class names, which identify a test across its seeds and replays.
  private static final Set<String> WARNED_FACTORIES = ConcurrentHashMap.newKeySet();

  private final Supplier<? extends M> machine;
  private final Codec<C> commands;
  private final Codec<R> replies;
  private BiFunction<RandomGenerator, Long, C> commandGenerator =
      (_, _) -> {
        throw new IllegalStateException("no command generator is set: call asking(...)");
      };
  private final List<Function<RandomGenerator, @Nullable C>> queries = new ArrayList<>();
  private final List<QueryWorkload<?, ?>> typedQueries = new ArrayList<>();
  private Consumer<M> invariant = _ -> {};
  private ToLongFunction<? super M> hash = _ -> 0;
  private boolean hasOwnHash;
  private boolean isHashedByDefault;
  private Consumer<RunEnd<C, R>> finalCheck = _ -> {};
  private @Nullable Model<?, Request<C>, R> model;
  private @Nullable BiFunction<?, Long, ?> timeTransition;
  private @Nullable BiFunction<?, Instant, ?> dateTransition;
  private @Nullable UnaryOperator<M> recovery;
  private boolean allowsHandlerExceptions;
  private int applicationLevel = 1;
  private boolean usesDates;
  private Set<String> callTables = Set.of();
  private final Map<Integer, Codec<?>> legacyCommands = new TreeMap<>();
  private @Nullable Served<?, ?> previousVersion;
  private final List<Supplier<? extends LeaderTask<C, R>>> leaderTasks = new ArrayList<>();
  private final List<FakeSystem<?>> fakeSystems = new ArrayList<>();
  private final List<ResultModel<?, ?, ?>> resultModels = new ArrayList<>();
  private final Map<String, Function<Object, Collection<String>>> expectedCalls = new TreeMap<>();

  private ServiceUnderTest(Supplier<? extends M> machine, Codec<C> commands, Codec<R> replies) {
    this.machine = machine;
    this.commands = commands;
    this.replies = replies;
  }

  /// Creates a service with no workload yet.
  ///
  /// @param machine creates an empty state machine that shares nothing with the others; called when
  ///   a node starts without durable state, and for snapshot checks
  public static <C, R, M extends StateMachine<C, R>> ServiceUnderTest<C, R, M> of(
      Supplier<? extends M> machine, Codec<C> commands, Codec<R> replies) {
    return new ServiceUnderTest<>(machine, commands, replies);
  }

  /// Creates a service with typed commands. The state machine supplies the codecs and the levels.
  /// Unlike [#of(SimulatableService)], this sets neither [#hashedBy] nor [#recoveredBy].
  ///
  /// @param machine as for [#of(Supplier, Codec, Codec)], such as `service::inMemory`
  public static <M extends QueryableStateMachine<Command, Reply>>
      ServiceUnderTest<Command, Reply, M> of(Supplier<? extends M> machine) {
    M sample = machine.get();
    List<CommandType<?, ?>> types = sample.commandTypes();
    var created =
        new ServiceUnderTest<Command, Reply, M>(machine, Command.codec(types), Reply.codec(types));
    created.usesDates = sample.serviceDeclaration().usesDates();
    created.callTables = sample instanceof CallStore store ? store.callTables() : Set.of();
    return created.applicationLevel(sample.serviceDeclaration().supportedLevel());
  }

  /// Runs a `RocksService` in memory, with [#hashedBy] and [#recoveredBy] already set. Later calls
  /// of those methods replace the defaults.
  ///
  /// All nodes share the service, and so every object that its handlers capture. The handlers must
  /// keep their state in tables.
  public static <M extends QueryableStateMachine<Command, Reply>>
      ServiceUnderTest<Command, Reply, M> of(SimulatableService<M> service) {
    Objects.requireNonNull(service, "service");
    ServiceUnderTest<Command, Reply, M> created = of(service::inMemory);
    created.isHashedByDefault = true;
    created.hash = (M state) -> service.stateHash(state);
    return created.recoveredBy(service::afterCrash);
  }

  /// Returns a generator that sees the model's state, for [#asking(Function)], [#querying],
  /// `reading` or [#watching]. Without it, a generator can only guess an ID or a revision, and
  /// nearly all of its commands are rejected.
  ///
  /// ```java
  /// service.asking(
  ///     withModel((RandomGenerator random, Flags flags) -> PUT.command(flags.revision())));
  /// ```
  ///
  /// The state is that after the last command that any node has applied. Commands in flight are not
  /// in it, so the clients still race.
  ///
  /// In a seed that tests an upgrade, each version's generators see that version's model. It
  /// follows the commands of both versions without checking them, and skips those that it cannot
  /// handle, so it may differ from the replicas.
  ///
  /// A run throws [IllegalArgumentException] if there is no model, or if the model overrides
  /// [Model#key].
  ///
  /// @param generator must not modify the state, and must use no other source of randomness
  /// @param <S> the state type of the model given to `explainedBy`
  /// @param <T> the type of the generated request
  /// @return a function that only a simulation can call
  @SuppressWarnings("unchecked") // A wrong state type fails the run at the first request.
  public static <S, T> Function<RandomGenerator, T> withModel(
      BiFunction<RandomGenerator, S, T> generator) {
    Objects.requireNonNull(generator, "generator");
    return random -> generator.apply(random, (S) GeneratorModel.currentState());
  }

  /// Sets the command generator, and replaces any earlier one. It must use no randomness other than
  /// the supplied generator.
  public ServiceUnderTest<C, R, M> asking(Function<RandomGenerator, C> command) {
    return asking((random, _) -> command.apply(random));
  }

  /// Sets a command generator that also receives the request number, counted from 1 across all
  /// clients.
  public ServiceUnderTest<C, R, M> asking(BiFunction<RandomGenerator, Long, C> command) {
    commandGenerator = command;
    return this;
  }

  /// Makes the clients take their commands in order from one shared list, which repeats when it is
  /// exhausted. Use [RunPlan#withMaxOperations] to prevent repetition.
  ///
  /// @throws IllegalArgumentException if the list is empty
  public ServiceUnderTest<C, R, M> asking(List<C> sequence) {
    if (sequence.isEmpty()) {
      throw new IllegalArgumentException(
          "the list contains no commands: give the simulation at least one");
    }
    List<C> copy = List.copyOf(sequence);
    return asking((_, serial) -> copy.get((int) ((serial - 1) % copy.size())));
  }

  /// Adds a generator of read-only queries. Each query comes from one, chosen at random.
  public ServiceUnderTest<C, R, M> querying(Function<RandomGenerator, @Nullable C> query) {
    queries.add(Objects.requireNonNull(query, "query"));
    return this;
  }

  /// Makes clients and nodes read a typed query, in random read modes. Each reply must equal the
  /// handler's own answer at its index, so a view that later commands change fails the run.
  ///
  /// A wrong handler passes, because no model checks these replies. A test that has a model
  /// therefore prints a warning; use [#reading(QueryType, Function, BiFunction)] there.
  public <Q, A> ServiceUnderTest<C, R, M> reading(
      QueryType<Q, A> type, Function<RandomGenerator, Q> request) {
    typedQueries.add(new QueryWorkload<>(type, request, null));
    return this;
  }

  /// Like [#reading(QueryType, Function)], but each reply must also equal the model's at the index
  /// that it was read at, and a restored snapshot must give the same replies as its original. Seeds
  /// that test an upgrade ignore the model.
  ///
  /// ```java
  /// service
  ///     .explainedBy(0L, (n, visit) -> n + 1, (n, visit) -> VISIT.reply(n))
  ///     .reading(COUNT, random -> "ada", (Long n, String guest) -> n);
  /// ```
  ///
  /// A run throws [IllegalArgumentException] if there is no model, or if the model overrides
  /// [Model#key].
  ///
  /// @param expected computes the reply from the model's state and the request. Replies are
  ///   compared with `equals`, or by their bytes if they lack it, as arrays do
  /// @param <S> the state type of the model given to `explainedBy`
  @SuppressWarnings("unchecked") // A wrong state type fails the run at the first reply.
  public <S, Q, A> ServiceUnderTest<C, R, M> reading(
      QueryType<Q, A> type, Function<RandomGenerator, Q> request, BiFunction<S, Q, A> expected) {
    Objects.requireNonNull(expected, "expected");
    typedQueries.add(new QueryWorkload<>(type, request, null, (BiFunction<Object, Q, A>) expected));
    return this;
  }

  /// Makes clients and nodes call `await` in a loop. The run fails if the query becomes ready
  /// without a matching `CommittedBatch.signal`, or if a watch misses a change. No model checks a
  /// watch's replies.
  ///
  /// ```java
  /// service.watching(
  ///     CHANGES,
  ///     random -> new Since("jobs/", 0),
  ///     (since, changes) -> new Since(since.prefix(), changes.revision()));
  /// ```
  ///
  /// @param first generates the first request of a loop
  /// @param next computes the next request from the last one and its reply, ready or not
  /// @throws IllegalArgumentException if the query cannot wait
  public <Q, A> ServiceUnderTest<C, R, M> watching(
      QueryType<Q, A> type, Function<RandomGenerator, Q> first, BiFunction<Q, A, Q> next) {
    typedQueries.add(new QueryWorkload<>(type, first, Objects.requireNonNull(next, "next")));
    return this;
  }

  /// Adds an invariant that is checked on every replica's state machine after each command. The
  /// condition must throw to report a violation. While it runs, the state machine's
  /// [clock][QueryableStateMachine#attachClock] shows the replicated time of its last command.
  ///
  /// A condition that scans a growing table makes a run take quadratic time. Check such a rule with
  /// [#endingWith], or [limit the run's operations][RunPlan#withMaxOperations].
  public ServiceUnderTest<C, R, M> holding(Consumer<? super M> condition) {
    invariant =
        invariant.andThen(state -> {
          try {
            condition.accept(state);
          } catch (Rejection e) {
            // A condition that reads the date cannot be judged while there is none.
            if (!GroupDate.isUnknown(e.getMessage())) {
              throw e;
            }
          }
        });
    return this;
  }

  /// Lets the handlers of a `RocksService` throw, or exceed a limit, if the service rejects such
  /// commands. Otherwise anything but a handler's own [io.bowline.raft.model.Rejection] fails the
  /// run, because the rejection would hide a bug from the test.
  public ServiceUnderTest<C, R, M> allowingHandlerExceptions() {
    allowsHandlerExceptions = true;
    return this;
  }

  /// Adds a function that hashes the state, used to compare replicas after each command. The first
  /// call replaces the hash that [#of(SimulatableService)] has set.
  public ServiceUnderTest<C, R, M> hashedBy(ToLongFunction<? super M> stateHash) {
    ToLongFunction<? super M> earlier = hash;
    ToLongFunction<M> both =
        state -> 31 * earlier.applyAsLong(state) + stateHash.applyAsLong(state);
    hash = hasOwnHash ? both : stateHash;
    hasOwnHash = true;
    return this;
  }

  boolean hashesState() {
    return hasOwnHash || isHashedByDefault;
  }

  /// Returns whether only one of a service's two versions has a hash. Their hashes then differ
  /// although their states are equal, so a run with both versions must ignore them.
  ///
  /// @throws IllegalArgumentException if a version is from [#of(SimulatableService)], whose hash
  ///   the test's author did not choose
  static boolean hashesOnlyOneVersion(Served<?, ?> service) {
    if (!(service instanceof ServiceUnderTest<?, ?, ?> newer)
        || !(newer.previousVersion instanceof ServiceUnderTest<?, ?, ?> older)
        || newer.hashesState() == older.hashesState()) {
      return false;
    }
    String problem = "only the " + (newer.hashesState() ? "new" : "old") + " version has a hash";
    if (newer.isHashedByDefault || older.isHashedByDefault) {
      throw new IllegalArgumentException(
          problem
              + ", which ServiceUnderTest.of(service) sets. Create both versions with of(service),"
              + " give both the same hashedBy, or create both with of(service::inMemory)");
    }
    if (WARNED_FACTORIES.add(newer.machine.getClass().getName())) {
      System.err.println(
          "WARNING: "
              + problem
              + ", so an upgrade ignores it. Give both versions the same hashedBy");
    }
    return true;
  }

  /// Defines what survives a restart of a [io.bowline.raft.DurableState]. Without this call, a
  /// restarted node reuses its state machine object, which cannot reveal a misplaced commit.
  ///
  /// @param reopen takes the machine of a process that died, possibly during `apply`, and returns a
  ///   machine that holds only the committed transactions
  public ServiceUnderTest<C, R, M> recoveredBy(UnaryOperator<M> reopen) {
    recovery = Objects.requireNonNull(reopen, "reopen");
    return this;
  }

  /// Sets the sequential model against which replies are checked. See [Application#model()].
  ///
  /// @throws IllegalStateException if a model is already set, also by another overload
  public ServiceUnderTest<C, R, M> explainedBy(Model<?, Request<C>, R> sequential) {
    if (model != null) {
      throw new IllegalStateException(
          "explainedBy was called twice, but a service has one model: combine their states in one"
              + " value, or run each model with its own ServiceUnderTest");
    }
    model = sequential;
    return this;
  }

  /// Checks replies against a sequential model whose state is a single value.
  ///
  /// @param initial the state before the first command
  /// @param change computes the state after a command
  /// @param answer computes the expected reply from the state after the request; replies are
  ///   compared with `equals`, or by their bytes if they lack it
  public <S> ServiceUnderTest<C, R, M> explainedBy(
      S initial,
      BiFunction<? super S, ? super C, ? extends S> change,
      BiFunction<? super S, ? super C, ? extends R> answer) {
    Answer<S, C, R> fromNewState = (_, after, request) -> answer.apply(after, request);
    return explainedBy(initial, change, fromNewState);
  }

  /// Checks replies against a sequential model whose state is a single value. In this overload the
  /// expected reply may also depend on the state before the request, as in compare-and-set.
  public <S> ServiceUnderTest<C, R, M> explainedBy(
      S initial,
      BiFunction<? super S, ? super C, ? extends S> change,
      Answer<? super S, ? super C, ? extends R> answer) {
    return explainedBy(new SingleValueModel<S, C, R>(initial, change, answer, replies));
  }

  /// Lets the model predict what expires. Before each command, including a tick, the function
  /// receives the model's state and the command's replicated time in nanoseconds. It returns the
  /// state after every timer whose deadline is at or before that time. A model that needs the time
  /// in `change` or for a query keeps it in its state.
  ///
  /// A query sees the state after the last command. If the model checks the query's replies, the
  /// query also sees that command's time, instead of the node's estimate. It then runs again at the
  /// estimate, where each field of its reply must fit the model before or after the overdue timers,
  /// or its initial state, unless the reply measures time. To state that reply exactly, use
  /// [#advancingTime(BiFunction, BiFunction)].
  ///
  /// ```java
  /// service
  ///     .explainedBy(Leases.NONE, Leases::after, Leases::reply)
  ///     .advancingTime((Leases leases, Long nanos) -> leases.withoutExpired(nanos));
  /// ```
  ///
  /// The simulator then skips its search for a linearization, because a client's history has no
  /// replicated times. It still checks each reply at its log index.
  ///
  /// A run throws [IllegalArgumentException] if there is no model, or if the model overrides
  /// [Model#key].
  ///
  /// @param transition must not modify its argument, and may be called more than once for a
  ///   command. If it throws or returns null, the run fails as `MODEL`
  /// @param <S> the state type of the model given to `explainedBy`
  public <S> ServiceUnderTest<C, R, M> advancingTime(BiFunction<S, Long, S> transition) {
    timeTransition = Objects.requireNonNull(transition, "transition");
    return this;
  }

  /// Like [#advancingTime(BiFunction)], but the model also predicts a query that runs after a
  /// deadline and before its timer has fired.
  ///
  /// @param transition returns the state after the timers that are due at the time
  /// @param beforeTimers returns the state at that time in which none of them has fired. A query's
  ///   reply at the node's estimate of the time must equal the model's in this state
  /// @param <S> the state type of the model given to `explainedBy`
  /// @return this service
  public <S> ServiceUnderTest<C, R, M> advancingTime(
      BiFunction<S, Long, S> transition, BiFunction<S, Long, S> beforeTimers) {
    return advancingTime(
        new StagedTransition<>(
            Objects.requireNonNull(transition, "transition"),
            Objects.requireNonNull(beforeTimers, "beforeTimers")));
  }

  /// Lets the model see the date. Before each command, including a tick, the function receives the
  /// model's state and the value of `tx.now()`. It returns the state after every timer whose
  /// instant is at or before that date. It runs after the function of [#advancingTime], whose other
  /// rules apply here too.
  ///
  /// While the date is unknown, the function is not called, and the model receives no command that
  /// was rejected for that reason.
  ///
  /// @param transition must not modify its argument
  /// @param <S> the state type of the model given to `explainedBy`
  public <S> ServiceUnderTest<C, R, M> advancingDate(BiFunction<S, Instant, S> transition) {
    dateTransition = Objects.requireNonNull(transition, "transition");
    return this;
  }

  /// Performs the service's calls to another system with its own functions, against a fake of that
  /// system. Call it once for each system.
  ///
  /// ```java
  /// service.performing(FakeGateway::new, FakeGateway::check, Billing::charger);
  /// ```
  ///
  /// The simulator repeats attempts, delays them, and drops their requests and results. The run
  /// fails if a call stays pending after the faults have ended.
  ///
  /// @param fake creates the fake of one run. It must be deterministic, and must not block
  /// @param check runs at the end, and throws to fail the run. An `AssertionError` during a call
  ///   fails the run too; an exception only fails the attempt
  /// @param performers each returns a performer that calls the fake. It runs for each start of a
  ///   node, as it does in each real process, and on the simulator's thread
  /// @param <F> the type of the fake
  @SafeVarargs
  @SuppressWarnings("varargs") // The array is only copied.
  public final <F> ServiceUnderTest<C, R, M> performing(
      Supplier<F> fake, Consumer<F> check, Function<F, CallPerformer<?, ?>>... performers) {
    Objects.requireNonNull(check, "check");
    return performing(fake, (F system, M _) -> check.accept(system), performers);
  }

  /// Like [#performing(Supplier, Consumer, Function...)], with a check that also gets an up-to-date
  /// replica, for a rule such as "each cancelled order is refunded". A call that a timer has
  /// started at the very end can still be pending.
  ///
  /// @param <F> the type of the fake
  @SafeVarargs
  @SuppressWarnings({"varargs", "unchecked"}) // The array is only copied, and each replica is an M.
  public final <F> ServiceUnderTest<C, R, M> performing(
      Supplier<F> fake,
      BiConsumer<F, ? super M> check,
      Function<F, CallPerformer<?, ?>>... performers) {
    Objects.requireNonNull(fake, "fake");
    Objects.requireNonNull(check, "check");
    fakeSystems.add(
        new FakeSystem<>(
            fake,
            (system, replica) -> check.accept(system, (M) replica.machine()),
            List.of(performers)));
    return this;
  }

  /// Checks after each command that exactly the calls that the model expects are pending. It finds
  /// a handler that starts no call, or a needless one. A seed that tests an upgrade skips this
  /// check.
  ///
  /// @param keys returns the keys of the table's pending calls in a state of the model
  /// @param <S> the state type of the model given to `explainedBy`
  @SuppressWarnings("unchecked") // A wrong state type fails the run at the first command.
  public <S> ServiceUnderTest<C, R, M> expectingCalls(
      CallType<?, ?> calls, Function<S, ? extends Collection<String>> keys) {
    Objects.requireNonNull(keys, "keys");
    expectedCalls.put(calls.name(), state -> keys.apply((S) state));
    return this;
  }

  /// Lets the model see each result of a call table, once, when its handler has accepted it. The
  /// function runs after those of [#advancingTime] and [#advancingDate], whose other rules apply
  /// here too. The model never sees a failed attempt, but its back-off causes a tick.
  ///
  /// @param <S> the state type of the model given to `explainedBy`
  public <S, Q, A> ServiceUnderTest<C, R, M> completing(
      CallType<Q, A> calls, ResultModel.Transition<S, Q, A> transition) {
    Objects.requireNonNull(calls, "calls");
    resultModels.add(new ResultModel<>(calls, Objects.requireNonNull(transition, "transition")));
    return this;
  }

  @Override
  public boolean usesDates() {
    return usesDates;
  }

  @Override
  public Set<String> callTables() {
    return callTables;
  }

  @Override
  public List<FakeSystem<?>> fakeSystems() {
    return List.copyOf(fakeSystems);
  }

  @Override
  public Map<String, Function<Object, Collection<String>>> expectedCalls() {
    return Collections.unmodifiableMap(expectedCalls);
  }

  @Override
  public List<ResultModel<?, ?, ?>> resultModels() {
    return List.copyOf(resultModels);
  }

  @Override
  public @Nullable BiFunction<?, Long, ?> timeTransition() {
    return timeTransition == null && (dateTransition != null || !resultModels.isEmpty())
        ? (Object state, Long _) -> state
        : timeTransition;
  }

  @Override
  public @Nullable BiFunction<?, Instant, ?> dateTransition() {
    return dateTransition;
  }

  /// Computes the reply that a model expects.
  ///
  /// @param <S> the model's state type
  /// @param <C> the command and query type
  /// @param <R> the reply type
  @FunctionalInterface
  public interface Answer<S, C, R> {
    /// Returns the expected reply, given the states before and after the request. For a query, both
    /// states are the same.
    R of(S before, S after, C request);
  }

  /// Adds a leader task to every node. The simulator checks that the task's proposals commit only
  /// in its term, and that it is closed. An `AssertionError` from its `start` fails the run.
  ///
  /// @param task shared by all nodes and runs, so pass a task with fields to
  ///   [#whileLeader(Supplier)] instead. It must use no thread, clock or executor of its own, and
  ///   so must be driven by the futures of its node
  /// @throws IllegalArgumentException if the task comes from [LeaderTask#onThread]
  public ServiceUnderTest<C, R, M> whileLeader(LeaderTask<C, R> task) {
    ObservedLeaderTask.requireSimulatable(Objects.requireNonNull(task, "task"));
    return whileLeader(() -> task);
  }

  /// Like [#whileLeader(LeaderTask)], but each start of a node creates its own task, as a real
  /// process does. A task therefore cannot remember what an earlier leader did.
  public ServiceUnderTest<C, R, M> whileLeader(Supplier<? extends LeaderTask<C, R>> factory) {
    leaderTasks.add(Objects.requireNonNull(factory, "factory"));
    return this;
  }

  @Override
  public List<LeaderTask<C, R>> leaderTasks() {
    return leaderTasks.stream().<LeaderTask<C, R>>map(Supplier::get).toList();
  }

  /// Declares this version's level, as [GroupBuilder#applicationLevel] does.
  public ServiceUnderTest<C, R, M> applicationLevel(int level) {
    applicationLevel = level;
    return this;
  }

  @Override
  public int applicationLevel() {
    return applicationLevel;
  }

  /// Supplies the codec of an older level, as [GroupBuilder#legacyCommands] does.
  public ServiceUnderTest<C, R, M> legacyCommands(int level, Codec<?> codec) {
    legacyCommands.put(level, Objects.requireNonNull(codec, "codec"));
    return this;
  }

  @Override
  public Map<Integer, Codec<?>> legacyCommands() {
    return new TreeMap<>(legacyCommands);
  }

  /// Makes the nodes of a [SimulatedCluster] run an older version until [SimulatedCluster#upgrade]
  /// replaces it. The client always runs this version. Runs with random faults use the older one
  /// only with [RunPlan#withUpgrade] or `@SimTest(upgrade = true)`, and it then needs its own
  /// [`command generator`][#asking(Function)].
  ///
  /// The versions may have different types. Their encoded replies must be equal, and so must the
  /// values of their [#hashedBy] functions. Leader tasks run only on upgraded nodes.
  ///
  /// If only one version has a hash, an upgrade ignores it and prints a warning. If that version is
  /// from [#of(SimulatableService)], a run throws [IllegalArgumentException] instead.
  ///
  /// If this version declares its tables, every simulation first compares the two declarations, and
  /// a `@SimTest` fails without `upgrade = true`; see docs/guide/testing-reference.md#upgrades.
  ///
  /// @throws IllegalStateException if an older version is already set
  public ServiceUnderTest<C, R, M> upgradedFrom(Served<?, ?> older) {
    if (previousVersion != null) {
      throw new IllegalStateException(
          "upgradedFrom was called twice: test each older version with its own ServiceUnderTest");
    }
    previousVersion = Objects.requireNonNull(older, "older");
    return this;
  }

  @Override
  public @Nullable Served<?, ?> previousVersion() {
    return previousVersion;
  }

  /// Adds a check of the client outcomes and replica states at the end of a run.
  public ServiceUnderTest<C, R, M> endingWith(Consumer<? super RunEnd<C, R>> condition) {
    finalCheck = finalCheck.andThen(condition);
    return this;
  }

  @Override
  public Codec<C> commands() {
    return commands;
  }

  @Override
  public Codec<R> replies() {
    return replies;
  }

  @Override
  public Replica<C, R> replica() {
    M empty = machine.get();
    Consumer<M> check =
        !allowsHandlerExceptions
                && empty instanceof QueryableStateMachine<?, ?> typed
                && !typed.commandTypes().isEmpty()
            ? handlerCheck(empty).andThen(invariant)
            : invariant;
    return recovery == null
        ? Replica.of(empty, hash, check)
        : Replica.of(empty, hash, check, recovery);
  }

  /// The metric decides, because a machine that wraps a service does not offer the exception.
  @SuppressWarnings("ReferenceEquality") // A recovery replaces the state machine.
  private Consumer<M> handlerCheck(M empty) {
    AtomicReference<@Nullable Exception> first = new AtomicReference<>();
    AtomicReference<@Nullable M> listening = new AtomicReference<>();
    Consumer<M> listen =
        state -> {
          if (state instanceof HandlerFailureSource source) {
            source.setHandlerFailureListener(failure -> first.compareAndSet(null, failure));
            listening.set(state);
          }
        };
    listen.accept(empty);
    return state -> {
      // The metrics read tables, which would take a tenth of a run.
      if (state == listening.get() && first.get() == null) {
        return;
      }
      listen.accept(state);
      if (state instanceof DurableState database
          && database.databaseMetrics().getOrDefault("handler.exceptions", 0L) > 0) {
        Exception cause = first.get();
        String refusal =
            cause instanceof TimerFailedException timer && timer.isOfResult()
                ? "return, to ignore the result"
                : "throw a Rejection";
        throw new AssertionError(
            "a handler threw an exception or exceeded a limit"
                + (cause == null ? "" : " (" + FailureTracker.describe(cause) + ")")
                + ". Fix the handler, make it "
                + refusal
                + ", or call allowingHandlerExceptions() if the test expects this",
            cause);
      }
    };
  }

  @Override
  public C command(RandomGenerator random, long serial) {
    return commandGenerator.apply(random, serial);
  }

  @Override
  public @Nullable C query(RandomGenerator random) {
    return switch (queries.size()) {
      case 0 -> null;
      case 1 -> queries.getFirst().apply(random);
      default -> queries.get(random.nextInt(queries.size())).apply(random);
    };
  }

  @Override
  public @Nullable Model<?, Request<C>, R> model() {
    return model;
  }

  @Override
  public List<QueryWorkload<?, ?>> typedQueries() {
    return List.copyOf(typedQueries);
  }

  @Override
  public void checkEnd(RunEnd<C, R> end) {
    finalCheck.accept(end);
  }
}
