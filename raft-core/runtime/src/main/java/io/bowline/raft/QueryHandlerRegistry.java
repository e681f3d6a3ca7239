package io.bowline.raft;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.runtime.request.ViewCall;
import io.bowline.raft.runtime.service.InvalidQueryException;
import io.bowline.raft.threads.QueryHeapGuard;
import io.bowline.raft.validation.NewRequests;
import io.bowline.raft.validation.StringRequests;
import io.bowline.raft.watch.WatchProtocol;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Routes each typed query to the state machine's handler for its name. Immutable.
final class QueryHandlerRegistry {
  private static final QueryHandlerRegistry EMPTY = new QueryHandlerRegistry(Map.of());

  private final Map<String, QueryType.Handler<?, ?>> handlers;

  private QueryHandlerRegistry(Map<String, QueryType.Handler<?, ?>> handlers) {
    this.handlers = handlers;
  }

  /// Collects the state machine's handlers, if any, and adds duplicate names to `problems`.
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

  /// Returns the call for a query from this process, without encoding the query.
  @SuppressWarnings("unchecked") // Callers must use one pair of types for each query name.
  <Q, A, T> Callable<T> prepare(QueryType<Q, A> type, Q request, Function<A, T> toResult) {
    QueryType.Handler<Q, A> handler = (QueryType.Handler<Q, A>) handlers.get(type.name());
    return handler == null
        ? unknown(type.name())
        : prepare(handler, () -> requireWellFormed(request), (_, reply) -> toResult.apply(reply));
  }

  private static <Q> Q requireWellFormed(Q request) {
    try {
      return StringRequests.requireWellFormed(request);
    } catch (IllegalArgumentException e) {
      throw new InvalidQueryException(String.valueOf(e.getMessage())); // so that the caller sees it
    }
  }

  /// Returns the call for a client's request, or null if the request is not a typed query. Without
  /// handlers no request is a typed query, so the command codec may use any bytes.
  @Nullable Callable<Payload> prepareEncoded(Payload query, WatchProtocol.@Nullable Request watch) {
    String name = handlers.isEmpty() ? null : QueryType.nameOf(query.view()).orElse(null);
    if (name == null) {
      return watch == null ? null : unknown("");
    }
    QueryType.Handler<?, ?> handler = handlers.get(name);
    return handler == null ? unknown(name) : prepareEncoded(handler, query, watch);
  }

  private static <Q, A> Callable<Payload> prepareEncoded(
      QueryType.Handler<Q, A> handler, Payload query, WatchProtocol.@Nullable Request watch) {
    QueryType<Q, A> type = handler.type();
    if (watch != null && type.waiting().isEmpty()) {
      return failing(
          type + " cannot wait on this node: create its handler from the result of waitingOn");
    }
    boolean mayWait = watch != null && watch.waitNanos() > 0;
    return prepare(
        handler,
        () -> NewRequests.decode(type.requests(), query.view()),
        (request, reply) ->
            mayWait && !type.waiting().orElseThrow().ready().test(request, reply)
                ? WatchProtocol.REGISTERED
                : Payload.of(QueryHeapGuard.encodeReply(() -> type.replies().encode(reply))));
  }

  /// Returns a [ViewCall] if the handler needs a view. Runs no user code.
  private static <Q, A, T> Callable<T> prepare(
      QueryType.Handler<Q, A> handler, Supplier<Q> requests, BiFunction<Q, A, T> toResult) {
    BiFunction<Q, A, T> checked =
        (request, reply) -> toResult.apply(request, requireReply(handler.type(), reply));
    if (handler.answerer() instanceof QueryType.OnView<?, Q, A> onView) {
      return viewCall(handler.type(), onView, requests, checked);
    }
    return () -> {
      Q request = requests.get();
      try {
        return checked.apply(request, handler.answerer().answer(request));
      } catch (OutOfMemoryError e) {
        throw naming(handler.type(), e);
      }
    };
  }

  private static <V extends AutoCloseable, Q, A, T> ViewCall<V, T> viewCall(
      QueryType<Q, A> type,
      QueryType.OnView<V, Q, A> onView,
      Supplier<Q> requests,
      BiFunction<Q, A, T> toResult) {
    return new ViewCall<>(
        onView.opener(),
        (view, cancelled) -> {
          Q request = requests.get();
          try {
            return toResult.apply(request, onView.answerer().answer(view, request, cancelled));
          } catch (OutOfMemoryError e) {
            throw naming(type, e);
          }
        });
  }

  /// Whether a client's request belongs to a watch. As above, that needs a handler.
  boolean isWatch(Payload request) {
    return !handlers.isEmpty() && WatchProtocol.isRequest(request);
  }

  private <T> Callable<T> unknown(String name) {
    return failing(
        "the node has no handler for query '"
            + name
            + "'. Add one to QueryableStateMachine.queryHandlers, or use one of "
            + handlers.keySet());
  }

  private static <T> Callable<T> failing(String reason) {
    return () -> {
      throw new InvalidQueryException(reason);
    };
  }

  private static <A> A requireReply(QueryType<?, A> type, @Nullable A reply) {
    if (reply == null) {
      throw new InvalidQueryException(
          "the handler of " + type + " returned null. Return a value for 'not found'");
    }
    return reply;
  }

  private static OutOfMemoryError naming(QueryType<?, ?> type, OutOfMemoryError error) {
    return new OutOfMemoryError(type + ": " + error.getMessage());
  }
}
