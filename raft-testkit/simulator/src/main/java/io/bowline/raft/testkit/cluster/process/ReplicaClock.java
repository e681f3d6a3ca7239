package io.bowline.raft.testkit.cluster.process;

import io.bowline.raft.model.QueryType;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/// The clock of one simulated state machine. It normally shows the node's estimate of the
/// replicated time, which no model can predict, and which can be past a deadline whose timer has
/// not fired. While it is pinned, it shows another time instead, usually that of a command.
final class ReplicaClock {
  /// Code that may throw only `E`.
  interface Reader<T, E extends Exception> {
    T read() throws E;
  }

  @SuppressWarnings("try") // close() throws whatever the user's view throws.
  private record IndexedView<V extends AutoCloseable>(V inner, long index)
      implements AutoCloseable {
    @Override
    public void close() throws Exception {
      inner.close();
    }
  }

  private final LongSupplier lastCommand;
  private final LongUnaryOperator timeAtIndex;
  private LongSupplier estimate = () -> 0;
  private @Nullable LongSupplier pinnedTime;

  ReplicaClock(LongSupplier lastCommand, LongUnaryOperator timeAtIndex) {
    this.lastCommand = lastCommand;
    this.timeAtIndex = timeAtIndex;
  }

  /// Returns the clock to attach to the state machine.
  LongSupplier over(LongSupplier nodeEstimate) {
    estimate = nodeEstimate;
    return () -> (pinnedTime == null ? estimate : pinnedTime).getAsLong();
  }

  long estimate() {
    return estimate.getAsLong();
  }

  /// Runs the reader at the time of the last command.
  <T, E extends Exception> T pinned(Reader<T, E> reader) throws E {
    return pinnedAt(lastCommand.getAsLong(), reader);
  }

  /// Returns a handler that sees the time of the last command in the state that it reads.
  <Q, A> QueryType.Handler<Q, A> pin(QueryType.Handler<Q, A> handler) {
    return handler.answerer() instanceof QueryType.OnView<?, Q, A> onView
        ? pin(handler.type(), onView)
        : handler.type().handledBy(request -> pinned(() -> handler.answerer().answer(request)));
  }

  private <V extends AutoCloseable, Q, A> QueryType.Handler<Q, A> pin(
      QueryType<Q, A> type, QueryType.OnView<V, Q, A> onView) {
    return type.handledOnView(
        () -> new IndexedView<>(pinned(onView.opener()::call), lastCommand.getAsLong()),
        (view, request, cancelled) ->
            pinnedAt(view.index, () -> onView.answerer().answer(view.inner, request, cancelled)));
  }

  private <T, E extends Exception> T pinnedAt(long index, Reader<T, E> reader) throws E {
    return showing(() -> timeAtIndex.applyAsLong(index), reader);
  }

  /// Runs the reader at the given time.
  <T, E extends Exception> T showing(LongSupplier time, Reader<T, E> reader) throws E {
    LongSupplier before = pinnedTime;
    pinnedTime = time;
    try {
      return reader.read();
    } finally {
      pinnedTime = before;
    }
  }
}
