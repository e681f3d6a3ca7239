package io.bowline.raft.examples.lab;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.model.ClientRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lets what one thread submits in a row leave as one message, as what the callbacks of the bench
 * submit does. A message for each call would cost several times the processors for the same rate.
 */
final class Bursts implements ClientTransport {
  private final ClientTransport real;
  private final Map<Connection, List<ClientRequest>> held = new LinkedHashMap<>();
  private volatile @Nullable Thread holder;

  Bursts(ClientTransport real) {
    this.real = real;
  }

  /** For one thread only. A connection that does not take the burst is closed, and so repeated. */
  void together(Runnable submits) {
    holder = Thread.currentThread();
    submits.run();
    holder = null;
    held.forEach(
        (connection, burst) -> {
          if (!connection.send(burst)) {
            connection.close();
          }
        });
    held.clear();
  }

  @Override
  public Connection connect(String address, Listener listener) {
    Connection connection = real.connect(address, listener);
    return new Connection() {
      @Override
      public boolean send(List<ClientRequest> batch) {
        return Thread.currentThread().equals(holder)
            ? held.computeIfAbsent(connection, first -> new ArrayList<>()).addAll(batch)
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
