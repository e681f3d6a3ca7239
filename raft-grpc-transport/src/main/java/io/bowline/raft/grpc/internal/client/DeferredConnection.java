package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.model.ClientRequest;
import java.util.List;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A connection that is dialled on another thread, because dialling calls the application's token
 * supplier. If that blocked the client's event loop, no call of the client could time out.
 * Thread-safe.
 */
public final class DeferredConnection implements ClientTransport.Connection {
  private final ThreadPoolExecutor executor;
  private final ClientTransport.Listener listener;
  private final Runnable task;
  private volatile ClientTransport.@Nullable Connection delegate;
  private volatile boolean closed;

  private DeferredConnection(
      ThreadPoolExecutor executor, ClientTransport.Listener listener, Dialer dialer) {
    this.executor = executor;
    this.listener = listener;
    this.task = () -> dial(dialer);
  }

  /** Opens the real connection. */
  public interface Dialer {
    /** Must pass the connection to {@code beforeEvents} before it can report any event. */
    void dial(Consumer<ClientTransport.Connection> beforeEvents);
  }

  /** Queues the dial on the executor and returns at once. */
  public static DeferredConnection start(
      ThreadPoolExecutor executor, ClientTransport.Listener listener, Dialer dialer) {
    DeferredConnection connection = new DeferredConnection(executor, listener, dialer);
    executor.execute(connection.task);
    return connection;
  }

  private void dial(Dialer dialer) {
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
    } else if (executor.remove(task)) {
      listener.closed("closed while it waited for the token supplier");
    }
  }
}
