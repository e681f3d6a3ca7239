package io.bowline.raft.rocksdb;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.engine.HoldingEngine;
import java.util.function.Supplier;

/// A query type and the function that answers it from the tables. Immutable.
///
/// @param <Q> the request type
/// @param <A> the reply type
public final class RocksQuery<Q, A> {
  /// Computes the reply to a query.
  ///
  /// @param <Q> the request type
  /// @param <A> the reply type
  @FunctionalInterface
  public interface Answerer<Q, A> {
    /// Returns the reply, which must not be null.
    ///
    /// @param view valid only during this call
    /// @throws Exception to refuse this read; the node keeps running
    A answer(RocksView view, Q request) throws Exception;
  }

  private final QueryType<Q, A> type;
  private final Answerer<Q, A> answerer;
  private final boolean onView;

  private RocksQuery(QueryType<Q, A> type, Answerer<Q, A> answerer, boolean onView) {
    this.onView = onView;
    this.type = requireNonNull(type, "type");
    this.answerer = requireNonNull(answerer, "answerer");
  }

  /// Declares a query that reads a few keys. It runs between batches, which is the fastest way, but
  /// no command is applied meanwhile.
  public static <Q, A> RocksQuery<Q, A> lookup(QueryType<Q, A> type, Answerer<Q, A> answerer) {
    return new RocksQuery<>(type, answerer, false);
  }

  /// Declares a query that may read many keys. It runs on another thread, on a point-in-time view,
  /// while commands are applied; see [QueryType#handledOnView]. When the read is cancelled, the
  /// view throws [java.util.concurrent.CancellationException].
  public static <Q, A> RocksQuery<Q, A> scan(QueryType<Q, A> type, Answerer<Q, A> answerer) {
    return new RocksQuery<>(type, answerer, true);
  }

  QueryType.Handler<Q, A> handler(
      HoldingEngine engine, Supplier<QueryClock> clock, TableChecker tables) {
    return onView
        ? type.handledOnView(
            engine::openView,
            (view, request, cancelled) ->
                answer(new RocksView(view, cancelled, clock.get()), tables, request))
        : type.handledBy(request ->
            answer(
                new RocksView(engine.latestForQueries(), () -> false, clock.get()),
                tables,
                request));
  }

  private A answer(RocksView view, TableChecker tables, Q request) throws Exception {
    view.reportUsesTo(tables);
    view.guardHeap();
    try {
      return answerer.answer(view, request);
    } finally {
      view.finish();
    }
  }
}
