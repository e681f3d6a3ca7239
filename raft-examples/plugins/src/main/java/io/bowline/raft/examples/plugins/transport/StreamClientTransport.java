package io.bowline.raft.examples.plugins.transport;

import io.bowline.raft.client.ClientTransport;
import java.io.IOException;

/// Connects a `RaftClient` to hosts that use [StreamTransport]. Clients may share an instance.
/// Close it after them. Thread-safe.
public final class StreamClientTransport implements ClientTransport {
  private final Network network;
  private final ConnectionRunner runner =
      new ConnectionRunner(new WarningLog(), ConnectionRunner::daemon);

  /// Creates a transport that opens its streams on the network.
  public StreamClientTransport(Network network) {
    this.network = network;
  }

  @Override
  public ClientTransport.Connection connect(String address, Listener listener) {
    ClientConnection connection = new ClientConnection(address, listener);
    try {
      runner.execute(() -> connection.run(network, runner));
    } catch (IOException e) {
      listener.closed(String.valueOf(e.getMessage()));
    }
    return connection;
  }

  @Override
  public void close() {
    runner.close();
  }
}
