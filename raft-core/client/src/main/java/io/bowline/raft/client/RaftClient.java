package io.bowline.raft.client;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandTooLargeException;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Reply;
import io.bowline.raft.model.SnapshotWork.Kind;
import io.bowline.raft.model.TraceContext;
import io.bowline.raft.model.Tracer;
import io.bowline.raft.validation.StringRequests;
import io.bowline.raft.watch.WatchProtocol;
import io.bowline.raft.watch.WatchPublisher;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// A remote client of one Raft group. It finds the leader, follows leader changes, and retries each
/// call until its deadline. Thread-safe; only the `AndWait` methods block, unless
/// [RaftClientBuilder#waitForCapacity] is set. Virtual threads may call them.
///
/// Open one client per group, and share it among all threads. `GrpcClientTransport` is in
/// `raft-grpc-transport`. Inside a member, `RaftNode.openClient()` is enough.
///
/// ```java
/// try (GrpcClientTransport transport = GrpcClientTransport.builder().tls(tls).build();
///     var client =
///         RaftClient.builder()
///             .group(GroupId.of("visits"))
///             .addresses(List.of("host1:7101", "host2:7101", "host3:7101"))
///             .transport(transport)
///             .open()) {
///   long count = client.submitAndWait(Visits.VISIT, "ada").orElseThrow();
///   Outcome<Long> read = client.readAndWait(Visits.COUNT, "ada");
/// }
/// ```
///
/// The client opens a session with its first command (thesis §6.3). A command keeps its sequence
/// number across retries, so it is applied at most once even if messages are lost. Its [Outcome] is
/// `Committed`, `NotCommitted` if it will definitely never be applied, or `Unknown` if the client
/// could not find out in time.
///
/// Retries can reorder a client's commands. If order matters, wait for each outcome before
/// submitting the next command.
///
/// @param <C> the application's command and query type
/// @param <R> the application's reply type
public final class RaftClient<C, R> implements AutoCloseable {
  /// A client's statistics since it was opened.
  ///
  /// @param attempts requests sent, including retries
  /// @param retries requests that repeated an earlier attempt
  /// @param redirects leader hints followed
  /// @param connects connection attempts
  /// @param sessions sessions opened
  /// @param inFlight commands and queries that have no outcome yet
  /// @param leader the address of the last known leader, or null
  public record Stats(
      long attempts,
      long retries,
      long redirects,
      long connects,
      long sessions,
      int inFlight,
      @Nullable String leader) {}

  private final Codec<C> commands;

  /// Null if the client has no codecs, and so takes only typed commands.
  private final @Nullable Codec<R> replies;

  private final ClientLimits limits;
  private final ClientEnvironment environment;
  private final InFlightLimiter budget;
  private final ClientCounters counters = new ClientCounters();
  private final ClientLoop loop;
  private final @Nullable GuardedClientTracer traces;

  RaftClient(
      Codec<C> commands,
      @Nullable Codec<R> replies,
      ClientLimits limits,
      ClientTransport transport,
      ClientEnvironment environment,
      @Nullable Executor callbacks,
      @Nullable Tracer tracer,
      Runnable onTermination) {
    this.traces = tracer == null ? null : new GuardedClientTracer(tracer, limits.group());
    this.commands = commands;
    this.replies = replies;
    this.limits = limits;
    this.environment = environment;
    this.budget = new InFlightLimiter(limits.maxInFlight(), limits.maxInFlightBytes());
    this.loop =
        new ClientLoop(limits, transport, environment, callbacks, budget, counters, onTermination);
  }

  /// Creates a client builder.
  ///
  /// @return a builder with default settings
  public static RaftClientBuilder<?, ?> builder() {
    return new RaftClientBuilder<>();
  }

  /// Submits a command, to be applied at most once.
  ///
  /// If the command cannot be encoded, the outcome is [Outcome.NotCommitted]. If the reply is too
  /// large or cannot be encoded or decoded, the outcome is [Outcome.Unknown] with the cause,
  /// although the command was applied.
  ///
  /// If `maxInFlight` or `maxInFlightBytes` is exceeded, the returned future is already complete. A
  /// callback must delay before resubmitting, or it recurses until the stack overflows. Set
  /// [RaftClientBuilder#waitForCapacity] to wait instead.
  ///
  /// Callbacks may use and close this client but must not block. Waiting for this client's outcomes
  /// in a callback throws `IllegalStateException`. If a callback blocks on anything else, another
  /// thread delivers the remaining outcomes after 100 ms. Outcomes that are still undelivered at
  /// their deadline are delivered concurrently, on spare threads.
  ///
  /// @param command encoded once before this method returns; may be modified afterwards
  /// @return a future that completes on the callback executor within the client's timeout, never
  ///   exceptionally
  /// @throws CommandTooLargeException if the encoded command exceeds `maxCommandBytes`
  public CompletableFuture<Outcome<R>> submit(C command) {
    return startCall(PendingCall.Kind.COMMAND, ReadMode.linearizable(), command, false);
  }

  /// Submits a command and waits for its outcome. Like all blocking calls, it first waits for
  /// capacity if the client is at its [RaftClientBuilder#maxInFlight] limit.
  ///
  /// @param command encoded once; may be modified afterwards
  /// @return the outcome, within the client's timeout
  /// @throws CommandTooLargeException if the encoded command exceeds `maxCommandBytes`
  /// @throws InterruptedException if interrupted while waiting; the command may still be applied
  /// @throws IllegalStateException if called from a callback of this client
  public Outcome<R> submitAndWait(C command) throws InterruptedException {
    refuseInCallback();
    return await(startCall(PendingCall.Kind.COMMAND, ReadMode.linearizable(), command, true));
  }

  /// Submits a typed command, to be applied at most once.
  ///
  /// @param type the command
  /// @param request encoded before this method returns
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return a future as for [#submit(Object)]
  public <Q, A> CompletableFuture<Outcome<A>> submit(CommandType<Q, A> type, Q request) {
    return startCommand(type, request, false);
  }

  /// Submits a typed command and waits for its outcome, like [#submitAndWait(Object)].
  ///
  /// @param type the command
  /// @param request encoded before this method returns
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return the outcome, within the client's timeout
  /// @throws InterruptedException if interrupted while waiting; the command may still be applied
  public <Q, A> Outcome<A> submitAndWait(CommandType<Q, A> type, Q request)
      throws InterruptedException {
    refuseInCallback();
    return await(startCommand(type, request, true));
  }

  // A client with a plain codec fails on the cast and refuses the command. Its group could mistake
  // the bytes for a plain command.
  @SuppressWarnings("unchecked")
  private <Q, A> CompletableFuture<Outcome<A>> startCommand(
      CommandType<Q, A> type, Q request, boolean waitedFor) {
    C command = (C) type.command(request);
    return startCall(
        PendingCall.Kind.COMMAND,
        ReadMode.linearizable(),
        command,
        commands,
        type.replies(),
        waitedFor);
  }

  /// Runs a linearizable read-only query. The result reflects every write that was acknowledged to
  /// any client before this call.
  ///
  /// @param query encoded before this method returns; may be modified afterwards
  /// @return a future that completes within the client's timeout, never exceptionally and never
  ///   with `Unknown`; the callback rules of [#submit] apply
  public CompletableFuture<Outcome<R>> query(C query) {
    return query(query, ReadMode.linearizable());
  }

  /// Runs a read-only query with the given consistency. If the mode does not need the leader, the
  /// query goes to the [RaftClientBuilder#readFrom] node, or by default to the client's current
  /// node.
  ///
  /// @param query encoded before this method returns; may be modified afterwards
  /// @param mode the required consistency
  /// @return a future as for [#query(Object)]. The refusal is `NotYet` if the requested index is
  ///   not reached by the timeout, `OtherFounding` (immediately) if the index belongs to a
  ///   different bootstrap ID, or `Invalid` for a lease read in a group without leases
  public CompletableFuture<Outcome<R>> query(C query, ReadMode mode) {
    return startCall(PendingCall.Kind.QUERY, Objects.requireNonNull(mode, "mode"), query, false);
  }

  /// The blocking form of [#query(Object)].
  ///
  /// @param query encoded once; may be modified afterwards
  /// @return the outcome, within the client's timeout; never `Unknown`
  /// @throws InterruptedException if interrupted while waiting
  /// @throws IllegalStateException if called from a callback of this client
  public Outcome<R> queryAndWait(C query) throws InterruptedException {
    return queryAndWait(query, ReadMode.linearizable());
  }

  /// The blocking form of [#query(Object, ReadMode)].
  ///
  /// @param query encoded once; may be modified afterwards
  /// @param mode the required consistency
  /// @return the outcome, within the client's timeout; never `Unknown`
  /// @throws InterruptedException if interrupted while waiting
  /// @throws IllegalStateException if called from a callback of this client
  public Outcome<R> queryAndWait(C query, ReadMode mode) throws InterruptedException {
    refuseInCallback();
    return await(
        startCall(PendingCall.Kind.QUERY, Objects.requireNonNull(mode, "mode"), query, true));
  }

  /// Runs a linearizable query that has its own request and reply types.
  ///
  /// @param type the query; refused with [Refusal.Invalid] if the node has no handler for it
  /// @param request encoded before this method returns; may be modified afterwards
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return a future as for [#query(Object, ReadMode)]
  public <Q, A> CompletableFuture<Outcome<A>> read(QueryType<Q, A> type, Q request) {
    return read(type, request, ReadMode.linearizable());
  }

  /// Runs a query that has its own request and reply types, with the given consistency.
  ///
  /// @param type the query; refused with [Refusal.Invalid] if the node has no handler for it
  /// @param request encoded before this method returns; may be modified afterwards
  /// @param mode the required consistency
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return a future as for [#query(Object, ReadMode)]
  public <Q, A> CompletableFuture<Outcome<A>> read(QueryType<Q, A> type, Q request, ReadMode mode) {
    return startRead(type, request, mode, false);
  }

  /// The blocking form of [#read(QueryType, Object)].
  ///
  /// @param type the query; refused with [Refusal.Invalid] if the node has no handler for it
  /// @param request encoded before this method returns; may be modified afterwards
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return the outcome, within the client's timeout; never `Unknown`
  /// @throws InterruptedException if interrupted while waiting
  /// @throws IllegalStateException if called from a callback of this client
  public <Q, A> Outcome<A> readAndWait(QueryType<Q, A> type, Q request)
      throws InterruptedException {
    return readAndWait(type, request, ReadMode.linearizable());
  }

  /// The blocking form of [#read(QueryType, Object, ReadMode)].
  ///
  /// @param type the query; refused with [Refusal.Invalid] if the node has no handler for it
  /// @param request encoded before this method returns; may be modified afterwards
  /// @param mode the required consistency
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return the outcome, within the client's timeout; never `Unknown`
  /// @throws InterruptedException if interrupted while waiting
  /// @throws IllegalStateException if called from a callback of this client
  public <Q, A> Outcome<A> readAndWait(QueryType<Q, A> type, Q request, ReadMode mode)
      throws InterruptedException {
    refuseInCallback();
    return await(startRead(type, request, mode, true));
  }

  /// Runs a query, and if its reply is not ready, waits until it is. This *watch* costs nothing
  /// while it waits: the query runs again only after a matching `CommittedBatch.signal`, a failover
  /// or a restore. The result is linearizable, so a loop that passes the last revision, such as
  /// [#follow], misses no change.
  ///
  /// Watches wait on the leader, or on the [RaftClientBuilder#readFrom] node. They outlast lost
  /// connections and outages, and do not count against `maxInFlight`. Cancelling the future ends
  /// the watch.
  ///
  /// @param type a query from [QueryType#waitingOn]
  /// @param request encoded before this method returns; may be modified afterwards
  /// @param maxWait from zero to five minutes. After it, a last read returns the current reply,
  ///   *ready or not*
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return a future that completes within `maxWait` plus the client's timeout, never
  ///   exceptionally and never with `Unknown`; the callback rules of [#submit] apply. The refusal
  ///   is `TimedOut` if the last read failed too, `Overloaded` beyond 16,384 watches of this
  ///   client, 65,536 on the replica or 262,144 on its host, and `Invalid` if the query threw or
  ///   the node's release has no watches
  /// @throws io.bowline.raft.model.ConfigException if the query cannot wait, or `maxWait` is out of
  ///   range
  /// @throws CommandTooLargeException if the encoded request exceeds `maxCommandBytes`
  public <Q, A> CompletableFuture<Outcome<A>> await(
      QueryType<Q, A> type, Q request, Duration maxWait) {
    return await(type, request, maxWait, null);
  }

  /// The first read is linearizable if `firstMode` is null.
  private <Q, A> CompletableFuture<Outcome<A>> await(
      QueryType<Q, A> type, Q request, Duration maxWait, @Nullable ReadMode firstMode) {
    WatchProtocol.checkArguments(type, maxWait);
    byte[] bytes;
    String topic;
    try {
      bytes = type.requests().encode(StringRequests.requireWellFormed(request));
      topic = WatchProtocol.topicOf(type, request);
    } catch (Exception | Error thrown) {
      return refused(
          new Refusal.Invalid(
              "the request codec or topic function of "
                  + type
                  + " threw "
                  + describeSafely(thrown)));
    }
    if (bytes.length > limits.maxCommandBytes()) {
      throw new CommandTooLargeException(bytes.length, limits.maxCommandBytes());
    }
    loop.requireStack();
    // Prefer the leader, because it learns of a commit first.
    ReadMode mode = limits.readFrom() == null ? ReadMode.linearizable() : ReadMode.anyMember();
    long waitUntil = environment.nanoTime() + maxWait.toNanos();
    long deadline = waitUntil + limits.timeoutNanos();
    UserCall<A> call =
        new UserCall<>(
            PendingCall.Kind.QUERY, mode, Payload.of(bytes), deadline, false, type.replies(), loop);
    WatchTracker.Watch watch =
        new WatchTracker.Watch(call, firstMode == null ? mode : firstMode, topic, waitUntil);
    loop.watch(watch);
    var _ =
        call.future.whenComplete((_, _) -> {
          if (!call.isCompleted()) { // the caller completed the future
            loop.cancel(watch);
          }
        });
    return call.future;
  }

  /// Repeats [#await] for each subscriber, and publishes the replies that are ready. It reads only
  /// while the subscriber has demand, and outlasts failovers and outages.
  ///
  /// ```java
  /// client
  ///     .follow(CHANGES, new Since("jobs/", 0), Since::after)
  ///     .subscribe(subscriber);
  /// ```
  ///
  /// A quiet watch reads every five seconds, and passes the reply to `next` although it is not
  /// ready. Its request thus keeps up with a history that other topics fill.
  ///
  /// The subscriber, `next` and the query's `ready` test run one at a time, as callbacks (see
  /// [#submit]) or on a thread that calls the subscription. `onError` receives their exceptions, or
  /// an `OutcomeException` for a final refusal, such as `Closed` after [#close].
  ///
  /// A subscriber that blocks keeps a thread, of which a client uses at most 2,048. Each time that
  /// it starts to block, it delays the client's other callbacks by 100 ms.
  ///
  /// @param type a query from [QueryType#waitingOn]
  /// @param first the first request of each subscriber; must not change afterwards
  /// @param next returns the request that follows a reply, or null to complete the subscription
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return a publisher of the replies that are ready
  /// @throws io.bowline.raft.model.ConfigException if the query cannot wait
  public <Q, A> Flow.Publisher<A> follow(
      QueryType<Q, A> type, Q first, BiFunction<Q, A, @Nullable Q> next) {
    return follow(type, first, next, WatchPublisher.DEFAULT_REFRESH);
  }

  /// Like [#follow(QueryType, Object, BiFunction)], with another interval than five seconds.
  ///
  /// @param type a query from [QueryType#waitingOn]
  /// @param first the first request of each subscriber; must not change afterwards
  /// @param next returns the request that follows a reply, or null to complete the subscription
  /// @param refresh how long a quiet watch waits before it reads and calls `next`; from 10 ms to
  ///   five minutes. Keep it well below the time for which the state machine keeps a change
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return a publisher of the replies that are ready
  public <Q, A> Flow.Publisher<A> follow(
      QueryType<Q, A> type, Q first, BiFunction<Q, A, @Nullable Q> next, Duration refresh) {
    return new WatchPublisher<>(
        type, first, next, refresh, (request, _) -> await(type, request, refresh));
  }

  /// Like [#follow(QueryType, Object, BiFunction, Duration)], but saves the quorum round for each
  /// reply. A subscriber's first reply is linearizable. Each later reply comes from a state that is
  /// at least as recent as the previous one, even after a failover, but *may lack writes that were
  /// already acknowledged*. Those writes appear in a later reply.
  ///
  /// @param type a query from [QueryType#waitingOn]
  /// @param first the first request of each subscriber; must not change afterwards
  /// @param next returns the request that follows a reply, or null to complete the subscription
  /// @param refresh how long a quiet watch waits before a linearizable read; from 10 ms to five
  ///   minutes
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return a publisher of the replies that are ready
  public <Q, A> Flow.Publisher<A> followMonotonic(
      QueryType<Q, A> type, Q first, BiFunction<Q, A, @Nullable Q> next, Duration refresh) {
    return new WatchPublisher<>(
        type, first, next, refresh, (request, mode) -> await(type, request, refresh, mode));
  }

  private <Q, A> CompletableFuture<Outcome<A>> startRead(
      QueryType<Q, A> type, Q request, ReadMode mode, boolean waitedFor) {
    Objects.requireNonNull(mode, "mode");
    return startCall(
        PendingCall.Kind.QUERY, mode, request, type.requests(), type.replies(), waitedFor);
  }

  /// Returns this client's statistics.
  ///
  /// @return a copy of the counters, which are not read atomically
  public Stats stats() {
    return new Stats(
        counters.attempts.get(),
        counters.retries.get(),
        counters.redirects.get(),
        counters.connects.get(),
        counters.sessions.get(),
        budget.requests(),
        counters.leader());
  }

  /// Returns the error, such as an [OutOfMemoryError], after which this client closed itself. All
  /// later calls are refused as `Closed`, so open a new client or restart the process.
  ///
  /// @return empty while the client works, and after a plain [#close]
  public Optional<Throwable> failure() {
    return Optional.ofNullable(loop.abortCause());
  }

  /// Returns whether another group has taken the name of this client's group, as after a restore.
  /// Check that the new group has the right data, and then open a new client. Only calls update the
  /// result; this method sends nothing.
  ///
  /// @return true if most known addresses have answered [Refusal.OtherFounding] since the last
  ///   successful call
  public boolean isGroupReplaced() {
    return counters.isGroupReplaced();
  }

  /// Closes the client without blocking. Idempotent.
  ///
  /// Pending calls complete as `Unknown` if they may have been applied, otherwise as
  /// `NotCommitted`. If connected, the client asks the leader to close its session, and disconnects
  /// after the reply or one attempt timeout. The transport stays open.
  @Override
  public void close() {
    loop.requireStack();
    loop.close("the client is closed");
  }

  private CompletableFuture<Outcome<R>> startCall(
      PendingCall.Kind kind, ReadMode mode, C value, boolean waitedFor) {
    return startCall(kind, mode, value, commands, replyCodecFor(value), waitedFor);
  }

  @SuppressWarnings("unchecked") // Without codecs, only a Command is sent, and R is Reply.
  private Codec<R> replyCodecFor(C request) {
    if (replies != null) {
      return replies;
    }
    return (Codec<R>)
        Reply.codec(request instanceof Command typed ? List.of(typed.type()) : List.of());
  }

  private <Q, A> CompletableFuture<Outcome<A>> startCall(
      PendingCall.Kind kind,
      ReadMode mode,
      Q value,
      Codec<Q> codec,
      Codec<A> replyCodec,
      boolean waitedFor) {
    byte[] bytes;
    try {
      bytes = codec.encode(StringRequests.requireWellFormed(value));
    } catch (Exception | Error thrown) {
      return refused(
          new Refusal.Invalid(
              describeCodec(codec) + " threw on encode: " + describeSafely(thrown)));
    }
    if (bytes == null) {
      return refused(
          new Refusal.Invalid(
              describeCodec(codec) + " encoded to null: return an empty array instead"));
    }
    if (bytes.length > limits.maxCommandBytes()) {
      throw new CommandTooLargeException(bytes.length, limits.maxCommandBytes());
    }
    loop.requireStack();
    Refusal full = loop.capacity().tryAcquire(bytes.length);
    if (full != null && !waitedFor && !limits.waitForCapacity()) {
      return refused(full);
    }
    long now = environment.nanoTime();
    long deadline = now + limits.timeoutNanos();
    UserCall<A> call =
        new UserCall<>(kind, mode, Payload.of(bytes), deadline, waitedFor, replyCodec, loop);
    if (traces != null && kind == PendingCall.Kind.COMMAND) {
      call.trace = traces.submitted(call.future);
    }
    if (full == null) {
      loop.submit(call);
    } else {
      call.withdrawIfWaiting = loop.capacity().add(call, full, now);
    }
    return call.future;
  }

  private static <A> CompletableFuture<Outcome<A>> refused(Refusal refusal) {
    return CompletableFuture.completedFuture(new Outcome.NotCommitted<>(refusal, null));
  }

  private static String describeCodec(Codec<?> codec) {
    return "codec " + codec.getClass().getName();
  }

  /// Describes an exception from user code, whose `toString` may itself throw.
  private static String describeSafely(Throwable thrown) {
    try {
      return thrown.toString();
    } catch (RuntimeException | Error _) {
      // The exception's own toString has thrown.
      return thrown.getClass().getName();
    }
  }

  private void refuseInCallback() {
    loop.refuseWaitInCallback();
  }

  private static <A> Outcome<A> await(CompletableFuture<Outcome<A>> future)
      throws InterruptedException {
    try {
      if (future instanceof GuardedFuture<Outcome<A>> guarded && guarded.blockingCall != null) {
        guarded.blockingCall.awaitAndComplete();
      }
      return future.get();
    } catch (ExecutionException never) {
      throw new AssertionError("an outcome future must not complete exceptionally", never);
    }
  }

  /// A future that throws if one of the same client's callbacks waits for it. Outcomes are
  /// delivered one at a time, so such a wait could deadlock.
  private static final class GuardedFuture<T> extends CompletableFuture<T> {
    private final ClientLoop loop;

    /// The call that the waiting thread must complete, if this future belongs to such a call.
    @Nullable UserCall<?> blockingCall;

    GuardedFuture(ClientLoop loop) {
      this.loop = loop;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
      return new GuardedFuture<>(loop);
    }

    @Override
    public T join() {
      refuseWait();
      return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
      refuseWait();
      return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit)
        throws InterruptedException, ExecutionException, TimeoutException {
      refuseWait();
      return super.get(timeout, unit);
    }

    private void refuseWait() {
      if (!isDone()) {
        loop.refuseWaitInCallback();
      }
    }
  }

  /// An application's command or query, with the future for its outcome.
  private static final class UserCall<R> extends PendingCall {
    final GuardedFuture<Outcome<R>> future;

    /// Hands the encoded outcome to the waiting thread. Null unless the call is blocking.
    private final @Nullable CompletableFuture<Outcome<Payload>> encoded;

    private final Codec<R> codec;

    /// Set before the call is posted to the loop.
    private @Nullable TraceContext trace;

    /// Takes the call out of the wait for capacity. Accessed only by the calling thread.
    private Runnable withdrawIfWaiting = () -> {};

    UserCall(
        Kind kind,
        ReadMode mode,
        Payload payload,
        long deadline,
        boolean waitedFor,
        Codec<R> codec,
        ClientLoop loop) {
      super(kind, mode, payload, deadline, waitedFor);
      this.codec = codec;
      this.future = new GuardedFuture<>(loop);
      this.encoded = waitedFor ? new CompletableFuture<>() : null;
      future.blockingCall = waitedFor ? this : null;
    }

    @Override
    void deliver(Outcome<Payload> ending) {
      if (encoded == null) {
        future.complete(decoded(ending));
      } else {
        encoded.complete(ending);
      }
    }

    /// Runs the reply codec and the tracer on the waiting thread, where they delay nobody else.
    void awaitAndComplete() throws InterruptedException, ExecutionException {
      try {
        future.complete(decoded(Objects.requireNonNull(encoded).get()));
      } catch (InterruptedException e) {
        withdrawIfWaiting.run();
        // Ends the tracer's span.
        future.complete(new Outcome.Unknown<>("the caller was interrupted"));
        throw e;
      }
    }

    @Override
    @Nullable TraceContext trace() {
      return trace;
    }

    @Override
    boolean isDelivered() {
      return future.isDone();
    }

    @SuppressWarnings("unchecked") // Only Committed holds a reply.
    private Outcome<R> decoded(Outcome<Payload> ending) {
      if (ending instanceof Outcome.Committed<Payload> done) {
        try {
          R reply = codec.decode(done.reply().view());
          return kind == Kind.COMMAND
                  && reply instanceof Reply typed
                  && typed.rejection().isPresent()
              ? rejected(typed.rejection().get())
              : new Outcome.Committed<>(done.founding(), done.index(), reply);
        } catch (Throwable thrown) { // Kotlin and Scala codecs throw checked exceptions too
          String rejection = Reply.rejectionIn(done.reply().view()).orElse(null);
          return rejection == null ? undecodable(done.index(), thrown) : rejected(rejection);
        }
      }
      return (Outcome<R>) ending; // a copy could fail for lack of memory
    }

    /// A rejection is the command's only result, so it is definite even after a lost attempt.
    private Outcome<R> rejected(String reason) {
      return new Outcome.NotCommitted<>(Refusal.ofRejection(reason), null);
    }

    private Outcome<R> undecodable(long index, Throwable thrown) {
      String reason =
          describeCodec(codec)
              + " threw while decoding the reply at log index "
              + index
              + ": "
              + describeSafely(thrown);
      return withoutReply(new Refusal.Invalid(reason), reason);
    }
  }
}
