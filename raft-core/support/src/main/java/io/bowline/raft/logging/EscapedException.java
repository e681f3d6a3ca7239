package io.bowline.raft.logging;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A copy of an exception, for logging, whose message has its control characters escaped.
///
/// Logging backends print exception messages verbatim, and a state machine's exception often quotes
/// a client's command. The copy keeps the original's class name (in the message), stack trace,
/// causes and suppressed exceptions.
final class EscapedException extends Exception {
  private static final long serialVersionUID = 1L;

  private EscapedException(Throwable original, Set<Throwable> visited) {
    super(ControlCharacters.escape(original.toString()));
    setStackTrace(original.getStackTrace());
    visited.add(original);
    Throwable cause = original.getCause();
    if (cause != null && !visited.contains(cause)) {
      initCause(new EscapedException(cause, visited));
    }
    for (Throwable suppressed : original.getSuppressed()) {
      if (!visited.contains(suppressed)) {
        addSuppressed(new EscapedException(suppressed, visited));
      }
    }
  }

  /// Returns the exception itself if it is safe to print, and an escaped copy otherwise.
  static @Nullable Throwable ifNeeded(@Nullable Throwable thrown) {
    return thrown != null && needsEscaping(thrown, new HashSet<>())
        ? new EscapedException(thrown, new HashSet<>())
        : thrown;
  }

  private static boolean needsEscaping(@Nullable Throwable thrown, Set<Throwable> visited) {
    if (thrown == null || !visited.add(thrown)) {
      return false;
    }
    for (Throwable suppressed : thrown.getSuppressed()) {
      if (needsEscaping(suppressed, visited)) {
        return true;
      }
    }
    // Some backends print toString() and others getMessage(); a subclass may override either.
    return ControlCharacters.occurIn(thrown.toString() + thrown.getMessage())
        || needsEscaping(thrown.getCause(), visited);
  }
}
