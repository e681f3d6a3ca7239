package io.bowline.raft.disk;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Callback for the result of a write. It is called exactly once, either before the write call
/// returns or later on the caller's executor.
@FunctionalInterface
public interface Completion {
  /// Reports the result; `failure` is `null` if the entire write is durable.
  void completed(@Nullable IOException failure);

  /// A blocking I/O operation.
  @FunctionalInterface
  interface Action {
    /// Runs the operation.
    void run() throws IOException;
  }

  /// Runs `action` on this thread, then calls this callback with the [IOException] that the action
  /// threw, or with `null` if it succeeded.
  default void after(Action action) {
    IOException failure = null;
    try {
      action.run();
    } catch (IOException e) {
      failure = e;
    }
    completed(failure);
  }
}
