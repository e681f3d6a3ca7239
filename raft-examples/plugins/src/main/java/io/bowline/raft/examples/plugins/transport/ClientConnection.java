package io.bowline.raft.examples.plugins.transport;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.WireCodec;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.protocol.ClientRequest;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The client's end of a connection to a node. Thread-safe.
final class ClientConnection implements ClientTransport.Connection {
  private final String address;
  private final ClientTransport.Listener listener;

  /// Null until the node has shown that it belongs to the expected cluster.
  private volatile @Nullable Connection opened;

  private boolean closed; // Guarded by this.

  ClientConnection(String address, ClientTransport.Listener listener) {
    this.address = address;
    this.listener = listener;
  }

  /// Connects, and passes the events to the listener until the connection closes.
  void run(Network network, ConnectionRunner runner) {
    String reason;
    try {
      reason = runner.run(network.connect(address), this::serve);
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      reason = "cannot connect to " + address + ": " + e;
    }
    listener.closed(reason);
  }

  private void serve(Connection connection) throws IOException {
    connection.add(new Frame(Frame.Type.CLIENT_HELLO, ""));
    String cluster = connection.read(Frame.MAX_TEXT_BYTES).require(Frame.Type.CLIENT_HELLO).text();
    ClusterId expected = listener.expectedCluster();
    if (expected != null && !expected.value().equals(cluster)) {
      String reason =
          "the node at %s belongs to cluster '%s', not '%s': check the address"
              .formatted(address, cluster, expected);
      listener.credentialsRejected(reason);
      throw new IOException(reason);
    }
    connection.onWritable(listener::writable);
    synchronized (this) {
      if (closed) {
        return;
      }
      opened = connection;
    }
    listener.opened();
    while (true) {
      Frame frame = connection.read(WireCodec.MAX_BYTES).require(Frame.Type.REPLIES);
      listener.replies(WireCodec.decodeReplies(frame.body));
    }
  }

  @Override
  public boolean send(List<ClientRequest> batch) {
    Connection connection = opened;
    return connection != null
        && connection.offer(batch.stream().map(ClientConnection::encode).toList());
  }

  /// A frame for each request keeps every batch within the codec's limits.
  private static Frame encode(ClientRequest request) {
    return new Frame(Frame.Type.REQUESTS, WireCodec.encodeRequests(List.of(request)));
  }

  @Override
  public synchronized void close() {
    closed = true;
    Connection connection = opened;
    if (connection != null) {
      connection.close();
    }
  }
}
