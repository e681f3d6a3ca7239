package io.bowline.raft.runtime.request;

import static java.util.Objects.requireNonNull;

import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// One call of a query handler on a point-in-time view. The apply stage opens the view, and then
/// hands this object to the thread that calls the handler and closes the view.
///
/// @param <V> the view type
/// @param <T> the result type
public final class ViewCall<V extends AutoCloseable, T> implements Callable<T> {
  /// Computes the result from an open view.
  public interface Reader<V, T> {
    T read(V view, BooleanSupplier cancelled) throws Exception;
  }

  private final Callable<V> opener;
  private final Reader<V, T> reader;
  private BooleanSupplier cancelled = () -> false;
  private @Nullable V view;
  private @Nullable Throwable openFailure;

  public ViewCall(Callable<V> opener, Reader<V, T> reader) {
    this.opener = opener;
    this.reader = reader;
  }

  /// Opens the view. [#call] throws any failure, so that it counts as the handler's.
  void open(BooleanSupplier isCancelled) {
    cancelled = isCancelled;
    try {
      view = requireNonNull(opener.call(), "the function that opens the view returned null");
    } catch (Throwable e) {
      openFailure = e;
    }
  }

  @Override
  public T call() throws Exception {
    if (openFailure instanceof Error error) {
      throw error;
    } else if (openFailure != null) {
      throw openFailure instanceof Exception e ? e : new IllegalStateException(openFailure);
    }
    return reader.read(requireNonNull(view), cancelled);
  }

  void close() throws Exception {
    if (view != null) {
      view.close();
    }
  }
}
