package io.bowline.raft.examples.lab;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.model.ClientRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A client transport that combines consecutive requests from one thread into one message, for load
 * generators that send at a fixed rate. Benchmarks that send from reply callbacks get such batching
 * automatically. Without it, the same request rate would need several times as much CPU.
 */
final class BatchingClientTransport implements ClientTransport {
  private final ClientTransport delegate;
  private final Map<Connection, List<ClientRequest>> buffered = new LinkedHashMap<>();
  private volatile @Nullable Thread batchingThread;

  BatchingClientTransport(ClientTransport delegate) {
    this.delegate = delegate;
  }

  /**
   * Runs {@code submits} and sends its requests as one batch per connection. A connection that
   * rejects its batch is closed, which makes the client retry. Only one thread may call this
   * method.
   */
  void runBatched(Runnable submits) {
    batchingThread = Thread.currentThread();
    submits.run();
    batchingThread = null;
    buffered.forEach(
        (connection, burst) -> {
          if (!connection.send(burst)) {
            connection.close();
          }
        });
    buffered.clear();
  }

  @Override
  public Connection connect(String address, Listener listener) {
    Connection connection = delegate.connect(address, listener);
    return new Connection() {
      @Override
      public boolean send(List<ClientRequest> batch) {
        return Thread.currentThread().equals(batchingThread)
            ? buffered.computeIfAbsent(connection, first -> new ArrayList<>()).addAll(batch)
            : connection.send(batch);
      }

      @Override
      public void close() {
        connection.close();
      }
    };
  }

  @Override
  public void close() {}
}
