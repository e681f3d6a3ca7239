package io.bowline.raft.client;

/// Implemented by a host's transport that can also connect clients in the same process.
/// `RaftNode.openClient` requires it.
public interface ClientTransportProvider {
  /// Returns a client transport that uses the host's credentials. Thread-safe.
  ///
  /// @return the same instance on every call. The provider closes it; callers must not
  /// @throws IllegalStateException if the provider is closed
  ClientTransport clientTransport();
}
