package io.bowline.raft;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Problems;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.runtime.request.ViewCall;
import io.bowline.raft.watch.WatchProtocol;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Routes each typed query to the state machine's handler for its name. Immutable. */
final class QueryHandlerRegistry {
  private static final QueryHandlerRegistry EMPTY = new QueryHandlerRegistry(Map.of());

  private final Map<String, QueryType.Handler<?, ?>> handlers;
  private final boolean hasViews;

  private QueryHandlerRegistry(Map<String, QueryType.Handler<?, ?>> handlers) {
    this.handlers = handlers;
    this.hasViews =
        handlers.values().stream().anyMatch(one -> one.answerer() instanceof QueryType.OnView);
  }

  /**
   * Collects the state machine's handlers, if any, and adds duplicate names to {@code problems}.
   */
  static QueryHandlerRegistry of(@Nullable StateMachine<?, ?> stateMachine, Problems problems) {
    if (!(stateMachine instanceof QueryableStateMachine<?, ?> queryable)) {
      return EMPTY;
    }
    Map<String, QueryType.Handler<?, ?>> handlers = new TreeMap<>();
    for (QueryType.Handler<?, ?> handler : queryable.queryHandlers()) {
      problems.unless(
          handlers.put(handler.type().name(), handler) == null,
          "queryHandlers lists %s twice: give each query its own name",
          handler.type());
    }
    return new QueryHandlerRegistry(handlers);
  }

  /** Answers a query from this process on the calling thread, without encoding it. */
  @SuppressWarnings("unchecked") // Callers must use one pair of types for each query name.
  <Q, A> A answer(QueryType<Q, A> type, Q request) throws Exception {
    return invoke((QueryType.Handler<Q, A>) handler(type.name()), request);
  }

  /** Returns the call for a query from this process, without encoding the query. */
  @SuppressWarnings("unchecked") // Callers must use one pair of types for each query name.
  <Q, A> Callable<A> prepare(QueryType<Q, A> type, Q request) {
    QueryType.Handler<Q, A> handler = (QueryType.Handler<Q, A>) handlers.get(type.name());
    return handler != null && handler.answerer() instanceof QueryType.OnView<?, Q, A> onView
        ? viewCall(type, onView, () -> request, reply -> reply)
        : () -> answer(type, request);
  }

  /** Returns the call for a client's request if its handler uses a view. Runs no user code. */
  @Nullable ViewCall<?, byte[]> viewCall(Payload request) {
    String name = hasViews ? QueryType.nameOf(request.view()).orElse(null) : null;
    QueryType.Handler<?, ?> handler = name == null ? null : handlers.get(name);
    return handler == null ? null : viewCall(handler, request);
  }

  private static <Q, A> @Nullable ViewCall<?, byte[]> viewCall(
      QueryType.Handler<Q, A> handler, Payload request) {
    QueryType<Q, A> type = handler.type();
    return handler.answerer() instanceof QueryType.OnView<?, Q, A> onView
        ? viewCall(
            type, onView, () -> type.requests().decode(request.view()), type.replies()::encode)
        : null;
  }

  private static <V extends AutoCloseable, Q, A, T> ViewCall<V, T> viewCall(
      QueryType<Q, A> type,
      QueryType.OnView<V, Q, A> onView,
      Supplier<Q> request,
      Function<A, T> toResult) {
    return new ViewCall<>(
        onView.opener(),
        (view, cancelled) ->
            toResult.apply(
                requireReply(type, onView.answerer().answer(view, request.get(), cancelled))));
  }

  /** Whether a client's request belongs to a watch. As below, that needs a handler. */
  boolean isWatch(Payload request) {
    return !handlers.isEmpty() && WatchProtocol.isRequest(request);
  }

  /** Returns the encoded reply to a watch, or null if the watch must wait. */
  byte @Nullable [] answerIfReady(WatchProtocol.Request watch) throws Exception {
    String name = QueryType.nameOf(watch.query().view()).orElse("");
    return answerIfReady(handler(name), watch);
  }

  private static <Q, A> byte @Nullable [] answerIfReady(
      QueryType.Handler<Q, A> handler, WatchProtocol.Request watch) throws Exception {
    QueryType<Q, A> type = handler.type();
    QueryType.Waiting<Q, A> waiting = type.waiting().orElse(null);
    if (waiting == null) {
      throw new IllegalArgumentException(
          type + " cannot wait on this node: create its handler from the result of waitingOn");
    }
    Q request = type.requests().decode(watch.query().view());
    A reply = invoke(handler, request);
    return watch.waitNanos() == 0 || waiting.ready().test(request, reply)
        ? type.replies().encode(reply)
        : null;
  }

  /**
   * Returns the encoded reply to a client's request, or null if the request is not a typed query.
   * Without handlers no request is a typed query, so the command codec may use any bytes.
   */
  byte @Nullable [] answerEncoded(Payload request) throws Exception {
    String name = handlers.isEmpty() ? null : QueryType.nameOf(request.view()).orElse(null);
    return name == null ? null : invokeEncoded(handler(name), request);
  }

  private QueryType.Handler<?, ?> handler(String name) {
    QueryType.Handler<?, ?> handler = handlers.get(name);
    if (handler == null) {
      throw new IllegalArgumentException(
          "the node has no handler for query '"
              + name
              + "'. Add one to QueryableStateMachine.queryHandlers, or use one of "
              + handlers.keySet());
    }
    return handler;
  }

  private static <Q, A> byte[] invokeEncoded(QueryType.Handler<Q, A> handler, Payload request)
      throws Exception {
    QueryType<Q, A> type = handler.type();
    return type.replies().encode(invoke(handler, type.requests().decode(request.view())));
  }

  private static <Q, A> A invoke(QueryType.Handler<Q, A> handler, Q request) throws Exception {
    return requireReply(handler.type(), handler.answerer().answer(request));
  }

  private static <A> A requireReply(QueryType<?, A> type, @Nullable A reply) {
    if (reply == null) {
      throw new IllegalStateException(
          "the handler of " + type + " returned null. Return a value for 'not found'");
    }
    return reply;
  }
}
