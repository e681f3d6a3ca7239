package io.bowline.raft.grpc;

import io.bowline.raft.grpc.ClientConnectionTest.RecordingListener;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.LocalNode;
import java.io.IOException;

/// Makes real TLS connections on loopback.
final class TlsProbe {
  static final String CONNECTED = "connected";

  private TlsProbe() {}

  static TestHost startNode(Tls tls) throws IOException {
    return TestHost.start(
            NoHelloTimeout.builder().listen("127.0.0.1:0").tls(tls),
            new LocalNode(TestHost.CLUSTER, NodeId.of("n1"), 1, 1 << 20))
        .serve();
  }

  /// Connects a client to a new node n1. Returns [#CONNECTED] or the client's error.
  static String connect(Tls client, Tls server) throws Exception {
    try (TestHost node = startNode(server)) {
      return connect(GrpcClientTransport.builder().tls(client), node.transport.address());
    }
  }

  static String connect(GrpcClientTransport.Builder client, String address) {
    // gRPC ends a client's TLS handshake after 10 s, and has no setting for that.
    return Polling.await()
        .pollInSameThread()
        .until(() -> connectOnce(client, address), result -> !result.contains("timed out"));
  }

  private static String connectOnce(GrpcClientTransport.Builder client, String address) {
    try (GrpcClientTransport transport = NoDialTimeout.clients(client)) {
      RecordingListener observed = new RecordingListener();
      transport.connect(address, observed);
      Polling.await().until(() -> observed.opened || !observed.closed.isEmpty());
      return observed.opened ? CONNECTED : observed.closed.element();
    }
  }
}
