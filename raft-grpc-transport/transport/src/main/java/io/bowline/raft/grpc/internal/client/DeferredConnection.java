package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.protocol.ClientRequest;
import java.util.List;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A connection that is dialled on another thread, because dialling calls the application's token
/// supplier. If that blocked the client's event loop, no call of the client could time out.
/// Thread-safe.
public final class DeferredConnection implements ClientTransport.Connection, Runnable {
  private final ThreadPoolExecutor executor;
  private final ClientTransport.Listener listener;
  private final Dialer dialer;
  private final long queuedAtNanos = System.nanoTime();
  private volatile ClientTransport.@Nullable Connection delegate;
  private volatile boolean closed;

  private DeferredConnection(
      ThreadPoolExecutor executor, ClientTransport.Listener listener, Dialer dialer) {
    this.executor = executor;
    this.listener = listener;
    this.dialer = dialer;
  }

  /// Opens the real connection.
  public interface Dialer {
    /// Must pass the connection to `beforeEvents` before it can report any event.
    void dial(Consumer<ClientTransport.Connection> beforeEvents);
  }

  /// The queue of an executor without core threads, which takes its tasks with a timed poll. Dials
  /// are served in order, except in a long and old queue. There every second dial is the newest,
  /// because the oldest may be closed by its client before or soon after it gets its token. The
  /// others stay in order, or a client's redials of a dead address would starve its dial of the
  /// leader.
  @SuppressWarnings("serial")
  public static final class DialQueue extends LinkedBlockingDeque<Runnable> {
    /// With default settings, a client counts a dial of this age as failed, and queues another.
    private static final long OLD_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int LONG_QUEUE = 4;
    private boolean tookNewest;

    @Override
    public @Nullable Runnable poll(long timeout, TimeUnit unit) throws InterruptedException {
      boolean isBacklogged =
          size() >= LONG_QUEUE
              && peekFirst() instanceof DeferredConnection oldest
              && System.nanoTime() - oldest.queuedAtNanos >= OLD_NANOS;
      tookNewest = isBacklogged && !tookNewest;
      return tookNewest ? pollLast(timeout, unit) : pollFirst(timeout, unit);
    }
  }

  /// Queues the dial on the executor and returns at once.
  public static DeferredConnection start(
      ThreadPoolExecutor executor, ClientTransport.Listener listener, Dialer dialer) {
    DeferredConnection connection = new DeferredConnection(executor, listener, dialer);
    executor.execute(connection);
    return connection;
  }

  @Override
  public void run() {
    try {
      dialer.dial(connection -> delegate = connection);
    } catch (Throwable e) {
      listener.closed("cannot connect: " + e);
    }
    ClientTransport.Connection connection = delegate;
    if (closed && connection != null) {
      connection.close();
    }
  }

  @Override
  public boolean send(List<ClientRequest> batch) {
    ClientTransport.Connection connection = delegate;
    return connection != null && connection.send(batch);
  }

  @Override
  public void retire() {
    ClientTransport.Connection connection = delegate;
    if (connection != null) {
      connection.retire();
    }
  }

  @Override
  public void close() {
    closed = true;
    ClientTransport.Connection connection = delegate;
    if (connection != null) {
      connection.close();
    } else if (executor.remove(this)) {
      listener.closed("closed while it waited for the token supplier");
    }
  }
}
