package io.bowline.raft.client;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandTooLargeException;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotWork.Kind;
import io.bowline.raft.model.Tracer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The client of one group, from outside its nodes: finds the leader, follows it, and retries within
 * one deadline. Safe from any thread; nothing blocks but the methods that say so.
 *
 * <p>Each client has one session (thesis §6.3), which it opens with its first command. A command
 * keeps its number in the session through all retries, so it is applied at most once, whatever gets
 * lost on the way. The answers are three, see {@link Outcome}: {@code NotCommitted} only if it
 * certainly never will be applied; {@code Unknown} if time ran out while that was not certain.
 *
 * <p>Commands of one client may be applied in another order than they were submitted in, where
 * retries overtake each other: a caller that needs an order waits for the outcome before the next.
 *
 * @param <C> the embedder's commands and queries
 * @param <R> the embedder's replies
 */
public final class RaftClient<C, R> implements AutoCloseable {
  /**
   * Counts of the things that a client has done so far.
   *
   * @param attempts requests sent, each retry counted
   * @param retries of these, those of a command or query that had been sent before
   * @param redirects times a node named another as leader and the client followed
   * @param connects connections begun
   * @param sessions sessions opened
   * @param inFlight commands and queries that have no outcome yet
   * @param leader the address that answered last as a leader does, if any
   */
  public record Stats(
      long attempts,
      long retries,
      long redirects,
      long connects,
      long sessions,
      int inFlight,
      @Nullable String leader) {}

  private final Codec<C> commands;
  private final Codec<R> replies;
  private final ClientLimits limits;
  private final ClientEnvironment environment;
  private final InFlightLimiter budget;
  private final ClientCounters counters = new ClientCounters();
  private final ClientLoop loop;
  private final @Nullable GuardedClientTracer traces;

  RaftClient(
      Codec<C> commands,
      Codec<R> replies,
      ClientLimits limits,
      ClientTransport transport,
      ClientEnvironment environment,
      @Nullable Executor callbacks,
      @Nullable Tracer tracer,
      Runnable atEnd) {
    this.traces = tracer == null ? null : new GuardedClientTracer(tracer, limits.group());
    this.commands = commands;
    this.replies = replies;
    this.limits = limits;
    this.environment = environment;
    this.budget = new InFlightLimiter(limits.maxInFlight(), limits.maxInFlightBytes());
    Executor executor = callbacks == null ? environment.executor() : callbacks;
    this.loop = new ClientLoop(limits, transport, environment, executor, budget, counters, atEnd);
  }

  /**
   * Begins the making of a client.
   *
   * @return a builder with all defaults
   */
  public static RaftClientBuilder<?, ?> builder() {
    return new RaftClientBuilder<>();
  }

  /**
   * Submits a command, to be applied at most once.
   *
   * <p>A reply that does not decode ends {@link Outcome.Unknown} with what the codec threw: the
   * command was applied all the same. A command that does not encode ends {@link
   * Outcome.NotCommitted}.
   *
   * <p>One that is refused for want of room ({@code maxInFlight}, {@code maxInFlightBytes}) has
   * ended when this method returns. A callback that submits it again at once calls itself, until
   * the stack is full: let it pause first.
   *
   * @param command encoded once, before this method returns; may be changed afterwards
   * @return completes once and never exceptionally, at the latest after the client's timeout, on
   *     the callback executor. A callback may call this client and close it, and must not block:
   *     one that waits for an outcome of this client gets an {@code IllegalStateException}, behind
   *     one that waits for something else the other outcomes are told on another thread 100 ms
   *     later
   * @throws CommandTooLargeException if it encodes to over {@code maxCommandBytes}
   */
  public CompletableFuture<Outcome<R>> submit(C command) {
    return ask(PendingCall.Kind.COMMAND, ReadMode.linearizable(), command, false);
  }

  /**
   * Submits a command and waits for its outcome.
   *
   * @param command encoded once; may be changed afterwards
   * @return its outcome, at the latest after the client's timeout
   * @throws CommandTooLargeException if it encodes to over {@code maxCommandBytes}
   * @throws InterruptedException if interrupted while it waits; the command goes on
   * @throws IllegalStateException in a callback of this client: it would wait for itself
   */
  public Outcome<R> submitAndWait(C command) throws InterruptedException {
    refuseInCallback();
    return await(ask(PendingCall.Kind.COMMAND, ReadMode.linearizable(), command, true));
  }

  /**
   * Asks a question that changes nothing; linearizable: the answer is of a state at least as new as
   * everything that was acknowledged, to anybody, before the call.
   *
   * @param query encoded before this method returns; may be changed afterwards
   * @return completes once and never exceptionally, at the latest after the client's timeout, on
   *     the callback executor, which must not be blocked, see {@link #submit}; never {@code
   *     Unknown}
   */
  public CompletableFuture<Outcome<R>> query(C query) {
    return query(query, ReadMode.linearizable());
  }

  /**
   * Asks a question that changes nothing, of a state as new as the mode says. A mode that needs the
   * leader goes there, any other to the node of {@link RaftClientBuilder#readFrom}, or without one
   * to the node that the client talks to.
   *
   * @param query encoded before this method returns; may be changed afterwards
   * @param mode how new the answer must be
   * @return as of {@link #query(Object)}. Refused with {@code NotYet} at the timeout if the index
   *     asked for was not reached, at once with {@code OtherFounding} if it is of another founding,
   *     and with {@code Invalid} for a lease in a group without leases
   */
  public CompletableFuture<Outcome<R>> query(C query, ReadMode mode) {
    return ask(PendingCall.Kind.QUERY, Objects.requireNonNull(mode, "mode"), query, false);
  }

  /**
   * Asks a question that changes nothing and waits for the answer, see {@link #query(Object)}.
   *
   * @param query encoded once; may be changed afterwards
   * @return its outcome, at the latest after the client's timeout; never {@code Unknown}
   * @throws InterruptedException if interrupted while it waits
   * @throws IllegalStateException in a callback of this client: it would wait for itself
   */
  public Outcome<R> queryAndWait(C query) throws InterruptedException {
    return queryAndWait(query, ReadMode.linearizable());
  }

  /**
   * Asks a question that changes nothing and waits for the answer, see {@link #query(Object,
   * ReadMode)}.
   *
   * @param query encoded once; may be changed afterwards
   * @param mode how new the answer must be
   * @return its outcome, at the latest after the client's timeout; never {@code Unknown}
   * @throws InterruptedException if interrupted while it waits
   * @throws IllegalStateException in a callback of this client: it would wait for itself
   */
  public Outcome<R> queryAndWait(C query, ReadMode mode) throws InterruptedException {
    refuseInCallback();
    return await(ask(PendingCall.Kind.QUERY, Objects.requireNonNull(mode, "mode"), query, true));
  }

  /**
   * What it did so far.
   *
   * @return a copy, not of one instant
   */
  public Stats stats() {
    return counters.snapshot(budget.requests());
  }

  /**
   * Ends what is under way ({@code Unknown} if it may have been applied, {@code NotCommitted}
   * otherwise), tells the leader that the session is done with, if a connection is up, and closes
   * its connections when it has heard of it or the attempt's time is over; the transport stays
   * open. Returns without waiting. A second call does nothing.
   */
  @Override
  public void close() {
    loop.requireStack();
    loop.post(all -> all.close("the client is closed"));
  }

  private CompletableFuture<Outcome<R>> ask(
      PendingCall.Kind kind, ReadMode mode, C value, boolean waitedFor) {
    Codec<C> codec = commands;
    byte[] bytes;
    try {
      bytes = codec.encode(value);
    } catch (Exception | Error thrown) {
      return refused(new Refusal.Invalid(named(codec) + " threw on encode: " + told(thrown)));
    }
    if (bytes == null) {
      return refused(new Refusal.Invalid(named(codec) + " encoded to null: return no bytes"));
    }
    if (bytes.length > limits.maxCommandBytes()) {
      throw new CommandTooLargeException(bytes.length, limits.maxCommandBytes());
    }
    loop.requireStack();
    Refusal full = budget.take(bytes.length);
    if (full != null) {
      return refused(full);
    }
    long deadline = environment.nanoTime() + limits.timeoutNanos();
    Question<R> question =
        new Question<>(kind, mode, Payload.of(bytes), deadline, waitedFor, replies, loop);
    if (traces != null && kind == PendingCall.Kind.COMMAND) {
      question.trace = traces.submitted(question.future);
    }
    loop.post(question);
    return question.future;
  }

  private CompletableFuture<Outcome<R>> refused(Refusal refusal) {
    return CompletableFuture.completedFuture(new Outcome.NotCommitted<>(refusal, null));
  }

  private static String named(Codec<?> codec) {
    return "codec " + codec.getClass().getName();
  }

  /** An exception of foreign code is foreign too. */
  private static String told(Throwable thrown) {
    try {
      return thrown.toString();
    } catch (RuntimeException | Error again) {
      return thrown.getClass().getName();
    }
  }

  private void refuseInCallback() {
    loop.refuseWaitInCallback();
  }

  private Outcome<R> await(CompletableFuture<Outcome<R>> future) throws InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException never) {
      throw new AssertionError("an outcome is never exceptional", never);
    }
  }

  /** A future that does not let a callback of its client wait for it: it would wait for itself. */
  private static final class Answer<T> extends CompletableFuture<T> {
    private final ClientLoop loop;

    Answer(ClientLoop loop) {
      this.loop = loop;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
      return new Answer<>(loop);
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

  /** A caller's question and the future that it waits with. */
  private static final class Question<R> extends PendingCall {
    final CompletableFuture<Outcome<R>> future;
    private final Codec<R> codec;

    Question(
        Kind kind,
        ReadMode mode,
        Payload payload,
        long deadline,
        boolean waitedFor,
        Codec<R> codec,
        ClientLoop loop) {
      super(kind, mode, payload, deadline, waitedFor);
      this.codec = codec;
      this.future = new Answer<>(loop);
    }

    @Override
    void deliver(Outcome<Payload> ending) {
      future.complete(decoded(ending));
    }

    private Outcome<R> decoded(Outcome<Payload> ending) {
      if (ending instanceof Outcome.Committed<Payload> done) {
        try {
          return new Outcome.Committed<>(
              done.founding(), done.index(), codec.decode(done.reply().view()));
        } catch (RuntimeException | Error thrown) {
          return undecodable(done.index(), thrown);
        }
      }
      if (ending instanceof Outcome.NotCommitted<Payload> not) {
        return new Outcome.NotCommitted<>(not.refusal(), not.leader());
      }
      return new Outcome.Unknown<>(((Outcome.Unknown<Payload>) ending).reason());
    }

    /** A command was applied whatever its reply says; of a query nothing is left. */
    private Outcome<R> undecodable(long index, Throwable thrown) {
      String reason = named(codec) + " threw on the reply of index " + index + ": " + told(thrown);
      return kind == Kind.COMMAND
          ? new Outcome.Unknown<>(reason)
          : new Outcome.NotCommitted<>(new Refusal.Invalid(reason), null);
    }
  }
}
