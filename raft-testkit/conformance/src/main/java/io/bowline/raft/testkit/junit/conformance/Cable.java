package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.testkit.tcp.TcpProxy;
import java.io.IOException;

/// A fault-injecting proxy between two transports, which the conformance tests use to stall or
/// break connections. [#tcp] works for any TCP transport. Implementations must be thread-safe.
public interface Cable extends AutoCloseable {
  /// Returns the address to dial to reach the target through this proxy.
  String address();

  /// Stalls each direction of each connection once it has carried more than `bytes` since it was
  /// opened. Zero stalls all traffic, and [Long#MAX_VALUE] resumes it.
  void holdAfter(long bytes);

  /// Breaks all current connections. The proxy still accepts new connections.
  void cut() throws IOException;

  /// Closes all connections and stops the proxy.
  @Override
  void close() throws IOException;

  /// Starts a TCP proxy on the loopback interface.
  ///
  /// @param target the `host:port` to forward to, which must be on this machine
  static Cable tcp(String target) throws IOException {
    TcpProxy proxy = new TcpProxy(target);
    return new Cable() {
      @Override
      public String address() {
        return proxy.address();
      }

      @Override
      public void holdAfter(long bytes) {
        proxy.holdAfter(bytes);
      }

      @Override
      public void cut() {
        proxy.cut();
      }

      @Override
      public void close() throws IOException {
        proxy.close();
      }
    };
  }
}
