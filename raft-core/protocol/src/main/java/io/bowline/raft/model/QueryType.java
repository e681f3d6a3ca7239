package io.bowline.raft.model;

import static java.util.Objects.requireNonNull;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A named read-only query with its own request and reply types. Declare it as a constant that the
/// state machine and its callers share. Immutable and thread-safe.
///
/// ```java
/// static final QueryType<String, Long> BALANCE =
///     QueryType.of("balance", Codec.utf8(), Codec.int64());
/// ```
///
/// An encoded request or reply begins with a header that holds the name. The node uses the header
/// to select a handler. The client uses it to detect a node without typed queries, which passes the
/// request to `StateMachine.query` instead.
///
/// @param <Q> the request type
/// @param <A> the reply type
public final class QueryType<Q, A> {
  /// Computes the reply to a query from the current state, without modifying the state.
  ///
  /// @param <Q> the request type
  /// @param <A> the reply type
  @FunctionalInterface
  public interface Answerer<Q, A> {
    /// Returns the reply, which must not be null. Called between batches, one call at a time.
    ///
    /// @throws Exception to refuse this read; the node keeps running
    A answer(Q request) throws Exception;
  }

  /// A query type and the function that answers it.
  ///
  /// @param <Q> the request type
  /// @param <A> the reply type
  public record Handler<Q, A>(QueryType<Q, A> type, Answerer<Q, A> answerer) {
    /// Rejects null components.
    public Handler {
      requireNonNull(type, "type");
      requireNonNull(answerer, "answerer");
    }
  }

  /// Computes the reply to a query from a point-in-time view. See [#handledOnView].
  ///
  /// @param <V> the view type
  /// @param <Q> the request type
  /// @param <A> the reply type
  @FunctionalInterface
  public interface ViewAnswerer<V, Q, A> {
    /// Returns the reply, which must not be null and must stay valid after the view is closed. Runs
    /// concurrently with `apply` and other handlers, so it must use only the view.
    ///
    /// @param cancelled true once nobody needs the reply. Check it regularly, and then return
    ///   anything or throw; the result is discarded
    /// @throws Exception to refuse this read; the node keeps running
    A answer(V view, Q request, BooleanSupplier cancelled) throws Exception;
  }

  /// The answerer of a handler from [#handledOnView].
  ///
  /// @param <V> the view type
  /// @param <Q> the request type
  /// @param <A> the reply type
  public record OnView<V extends AutoCloseable, Q, A>(
      Callable<V> opener, ViewAnswerer<V, Q, A> answerer) implements Answerer<Q, A> {
    /// Rejects null components.
    public OnView {
      requireNonNull(opener, "opener");
      requireNonNull(answerer, "answerer");
    }

    /// Opens a view, answers from it and closes it, all on the calling thread.
    @Override
    @SuppressWarnings(
        "try") // An InterruptedException from close() refuses the read like any other.
    public A answer(Q request) throws Exception {
      try (V view =
          requireNonNull(opener.call(), "the function that opens the view returned null")) {
        return answerer.answer(view, request, () -> false);
      }
    }
  }

  /// The arguments of [#waitingOn].
  ///
  /// @param <Q> the request type
  /// @param <A> the reply type
  public record Waiting<Q, A>(Function<Q, String> topic, BiPredicate<Q, A> ready) {
    /// Rejects null components.
    public Waiting {
      requireNonNull(topic, "topic");
      requireNonNull(ready, "ready");
    }
  }

  private final String name;
  private final Codec<Q> requests;
  private final Codec<A> replies;
  private final @Nullable Waiting<Q, A> waiting;

  private QueryType(
      String name, Codec<Q> requests, Codec<A> replies, @Nullable Waiting<Q, A> waiting) {
    this.name = name;
    this.requests = requests;
    this.replies = replies;
    this.waiting = waiting;
  }

  /// Declares a query type.
  ///
  /// @param name 1 to 64 ASCII letters, digits, dots, dashes or underscores; unique within a group
  /// @throws IllegalArgumentException if the name is invalid, or [Codec#checkType] fails
  public static <Q, A> QueryType<Q, A> of(String name, Codec<Q> requests, Codec<A> replies) {
    NameHeader.requireValidName("query", name);
    requireNonNull(requests, "requests").checkType();
    String problem =
        "the node has no handler for query '"
            + name
            + "'. Add one to QueryableStateMachine.queryHandlers on every node";
    return new QueryType<>(
        name,
        NameHeader.QUERY.prefix(name, requests, problem),
        NameHeader.QUERY_REPLY.prefix(
            name, Codec.withReplyFallback(requireNonNull(replies, "replies")), problem),
        null);
  }

  /// Returns a copy of this query that callers can also pass to `RaftClient.await` and
  /// `RaftNode.await`. Such a call, a *watch*, runs the query, and runs it again after each
  /// matching `CommittedBatch.signal`, until the reply is ready.
  ///
  /// ```java
  /// static final QueryType<Since, Changes> CHANGES =
  ///     QueryType.of("changes", SINCE, REPLY)
  ///         .waitingOn(Since::prefix, (since, reply) -> reply.revision() > since.revision());
  /// ```
  ///
  /// Bowline stores no events. A watch sees the current state, so a caller that must not miss a
  /// change passes the last revision that it saw, and the state machine keeps what the reply needs.
  ///
  /// @param topic returns the request's topic, on the caller's thread. A signal matches if the
  ///   topic is a prefix of its key, so `""` matches all. Only the first 256 characters count
  /// @param ready tests whether a reply ends the wait, on the thread that ran the handler
  public QueryType<Q, A> waitingOn(Function<Q, String> topic, BiPredicate<Q, A> ready) {
    return new QueryType<>(name, requests, replies, new Waiting<>(topic, ready));
  }

  /// Returns the arguments of [#waitingOn], or empty if this query cannot wait.
  public Optional<Waiting<Q, A>> waiting() {
    return Optional.ofNullable(waiting);
  }

  /// Returns the query name in an encoded request, or empty if the request is not a typed query.
  /// Does not move the buffer's position.
  public static Optional<String> nameOf(ByteBuffer request) {
    return NameHeader.QUERY.nameIn(request);
  }

  /// Returns the name.
  public String name() {
    return name;
  }

  /// Returns the codec for requests as they are sent, including the header.
  public Codec<Q> requests() {
    return requests;
  }

  /// Returns the codec for replies as they are sent, including the header.
  public Codec<A> replies() {
    return replies;
  }

  /// Returns a handler for `QueryableStateMachine.queryHandlers`.
  public Handler<Q, A> handledBy(Answerer<Q, A> answerer) {
    return new Handler<>(this, answerer);
  }

  /// Returns a handler for a long read, such as a scan, that must not hold up writes. It answers on
  /// another thread, from a point-in-time view of the state. Every read mode keeps its guarantee.
  ///
  /// ```java
  /// TOTAL.handledOnView(database::openSnapshot, (snapshot, prefix, cancelled) -> {
  ///   long total = 0;
  ///   for (var rows = snapshot.scan(prefix); rows.next() && !cancelled.getAsBoolean(); ) {
  ///     total += rows.cents();
  ///   }
  ///   return total;
  /// });
  /// ```
  ///
  /// Bowline closes each view exactly once, after its handler has returned or instead of calling
  /// it. A restore and a close of the node cancel the reads and wait until their views are closed.
  /// A read is also cancelled at its caller's timeout, and when its client disconnects. A node does
  /// not know the timeout of a remote `ReadMode.atLeast` read, so that read has none there.
  ///
  /// A replica has at most 16 open views. Further reads, and those of watches, wait for one. A read
  /// is refused as overloaded if 1,024 are waiting, or after half its timeout while 16 others wait.
  ///
  /// @param opener opens the view between batches, on the thread that runs `apply`, so it must be
  ///   quick. Later commands must not change the view. Another thread uses and closes it. An
  ///   exception refuses the read
  public <V extends AutoCloseable> Handler<Q, A> handledOnView(
      Callable<V> opener, ViewAnswerer<V, Q, A> answerer) {
    return new Handler<>(this, new OnView<>(opener, answerer));
  }

  @Override
  public String toString() {
    return "query '" + name + "'";
  }
}
