package io.bowline.raft.client;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;

/// Holds the threads that are shared by all clients that have no `ClientEnvironment` of their own.
/// The threads are reference-counted and stop when the last such client closes. Thread-safe.
final class SharedClientThreads {
  private static @Nullable ClientEnvironment environment;
  private static int clients;

  private SharedClientThreads() {}

  static synchronized ClientEnvironment acquire() {
    if (environment == null) {
      environment = ClientEnvironment.ofThreads("raft-client");
    }
    clients++;
    return environment;
  }

  /// Releases the environment. Call once for each [#acquire].
  static synchronized void release() {
    if (--clients == 0) {
      requireNonNull(environment).close();
      environment = null;
    }
  }
}
