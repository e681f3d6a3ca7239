package io.bowline.raft.runtime.service;

import java.util.function.Consumer;

/// A state machine that can reject a command whose handler fails, instead of halting. The reply has
/// only a fixed reason, so a test needs this interface to see the exception.
public interface HandlerFailureSource {
  /// Replaces the listener. It runs on the thread that applies commands, for each failure that
  /// `handler.exceptions` counts. A timer's failure is a [TimerFailedException].
  void setHandlerFailureListener(Consumer<Exception> listener);
}
