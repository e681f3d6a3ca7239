package io.bowline.raft.client;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;

/** The threads of all clients that were given no environment; they end with the last of those. */
final class SharedClientThreads {
  private static @Nullable ClientEnvironment environment;
  private static int clients;

  private SharedClientThreads() {}

  static synchronized ClientEnvironment take() {
    if (environment == null) {
      environment = ClientEnvironment.ofThreads("raft-client");
    }
    clients++;
    return environment;
  }

  /** Once for each {@link #take}. */
  static synchronized void giveBack() {
    if (--clients == 0) {
      requireNonNull(environment).close();
      environment = null;
    }
  }
}
