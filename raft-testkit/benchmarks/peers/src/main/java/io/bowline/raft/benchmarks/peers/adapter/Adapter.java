package io.bowline.raft.benchmarks.peers.adapter;

import java.nio.file.Path;

/// Runs one system as three servers and a client, each in its own process. Every system
/// acknowledges a write only after an fsync on two servers, and listens only on the loopback
/// interface.
public interface Adapter {
  /// Starts a server without waiting for the others. The process exits after closing it.
  AutoCloseable startServer(int number, Path directory, Endpoints endpoints) throws Exception;

  /// Opens a client with its own connections. The servers may still be starting.
  Client connect(Endpoints endpoints) throws Exception;

  /// Tells this process whether its system waits while others are measured.
  default void setResting(boolean resting) {}
}
