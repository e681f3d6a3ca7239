package io.bowline.raft;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Problems;
import io.bowline.raft.model.QueryType;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Routes each typed query to the state machine's handler for its name. Immutable. */
final class QueryHandlerRegistry {
  private static final QueryHandlerRegistry EMPTY = new QueryHandlerRegistry();

  private final Map<String, QueryType.Handler<?, ?>> handlers = new TreeMap<>();

  private QueryHandlerRegistry() {}

  /**
   * Collects the state machine's handlers, if any, and adds duplicate names to {@code problems}.
   */
  static QueryHandlerRegistry of(StateMachine<?, ?> stateMachine, Problems problems) {
    if (!(stateMachine instanceof QueryableStateMachine<?, ?> queryable)) {
      return EMPTY;
    }
    QueryHandlerRegistry registry = new QueryHandlerRegistry();
    for (QueryType.Handler<?, ?> handler : queryable.queryHandlers()) {
      problems.unless(
          registry.handlers.put(handler.type().name(), handler) == null,
          "queryHandlers lists %s twice: give each query its own name",
          handler.type());
    }
    return registry;
  }

  /** Answers a query from this process, without encoding it. */
  @SuppressWarnings("unchecked") // Callers must use one pair of types for each query name.
  <Q, A> A answer(QueryType<Q, A> type, Q request) throws Exception {
    return invoke((QueryType.Handler<Q, A>) handler(type.name()), request);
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
    A reply = handler.answerer().answer(request);
    if (reply == null) {
      throw new IllegalStateException(
          "the handler of " + handler.type() + " returned null. Return a value for 'not found'");
    }
    return reply;
  }
}
