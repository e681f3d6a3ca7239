package io.bowline.raft.validation;

import io.bowline.raft.model.Rejection;
import java.util.function.Consumer;

/// Decides what happens when a codec is given a value that would read back changed.
///
/// By default, the write fails. A command must have the same result on every replica, however, and
/// earlier releases store some of these values. The code that applies commands therefore decides
/// for itself, in a scope. The decision cannot be a parameter, because the application may call a
/// codec itself, or wrap it in another.
public final class LossyWrites {
  private static final ScopedValue<Consumer<String>> HANDLER = ScopedValue.newInstance();

  private static final ScopedValue.Carrier TOLERATING = handledBy(_ -> {});

  private LossyWrites() {}

  /// Returns a scope in which the handler gets each [#report]. It throws to fail the write.
  public static ScopedValue.Carrier handledBy(Consumer<String> handler) {
    return ScopedValue.where(HANDLER, handler);
  }

  /// Returns a scope in which a reported value is written, as earlier releases write it.
  public static ScopedValue.Carrier tolerating() {
    return TOLERATING;
  }

  /// Reports a value that earlier releases store, and returns if it must be written.
  ///
  /// @param problem must be the same on every replica, because it can become a rejection's reason
  public static void report(String problem) {
    HANDLER.orElseThrow(() -> new IllegalArgumentException(problem)).accept(problem);
  }

  /// Reports a string that UTF-8 would change, but only in a scope, because reads encode keys too.
  public static void reportIfMalformed(String text, String problem) {
    if (HANDLER.isBound() && StringRequests.indexOfHalfPair(text) >= 0) {
      report(problem);
    }
  }

  /// Returns the exception for a value that no release stores. In a command, it is a [Rejection],
  /// because any other one halts a service without safeguards.
  public static RuntimeException refusal(String problem) {
    return HANDLER.isBound() ? new Rejection(problem) : new IllegalArgumentException(problem);
  }
}
