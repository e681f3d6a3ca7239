package io.bowline.raft.runtime.service;

import io.bowline.raft.runtime.exec.ExceptionRedactor;

/// Reports that a batch failed in a timer, and not in the command before which the timer fired.
/// Dropping that command would not help, because the timer is in the state.
public final class TimerFailedException extends RuntimeException
    implements ExceptionRedactor.SafeMessage {
  private static final long serialVersionUID = 1;

  /// Starts the description of a call's result, whose handler runs as a timer's does.
  public static final String RESULT_OF = "a result of ";

  private final String timer;

  /// Creates an exception whose message starts with the description of the timer.
  public TimerFailedException(String timer, Throwable cause) {
    super(timer + " threw " + ExceptionRedactor.redact(cause), cause);
    this.timer = timer;
  }

  /// Returns the description of the timer, which does not name its key.
  public String timer() {
    return timer;
  }

  /// Returns whether the handler of a call's result has failed.
  public boolean isOfResult() {
    return timer.startsWith(RESULT_OF);
  }
}
