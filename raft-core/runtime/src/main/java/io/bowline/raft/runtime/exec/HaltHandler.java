package io.bowline.raft.runtime.exec;

import org.jspecify.annotations.Nullable;

/// Stops a node permanently after a failure that a stage cannot recover from.
@FunctionalInterface
public interface HaltHandler {
  /// Halts the node and leaves its files unchanged. Callable from any thread; the first call wins.
  ///
  /// @param reason the failure and its remedy, for the operator
  void halt(String reason, @Nullable Throwable cause);
}
