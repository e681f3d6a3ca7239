package io.bowline.raft.validation;

import io.bowline.raft.model.Rejection;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Decides what happens when a codec is given a value that would read back changed.
///
/// By default, the write fails. A command must have the same result on every replica, however, and
/// earlier releases store some of these values. The code that applies commands therefore decides
/// for itself, in a scope. The decision cannot be a parameter, because the application may call a
/// codec itself, or wrap it in another.
public final class LossyWrites {
  /// Decodes a value that a codec has just encoded, and compares it with the original.
  public interface ReadBack {
    /// Returns the name of a field that differs, or null. Throws if the value does not decode.
    ///
    /// @param isTest whether the result may depend on more than every replica has in common
    @Nullable String changedField(boolean isTest);
  }

  private record Handler(Consumer<String> onProblem, Consumer<ReadBack> onReadBack) {}

  private static final Handler FAILING =
      new Handler(
          problem -> {
            throw new IllegalArgumentException(problem);
          },
          _ -> {});

  private static final ScopedValue<Handler> HANDLER = ScopedValue.newInstance();

  private static final ScopedValue<Function<String, RuntimeException>> REFUSALS =
      ScopedValue.newInstance();

  private static final ScopedValue.Carrier TOLERATING = handledBy(_ -> {});

  private LossyWrites() {}

  /// Returns a scope in which the handler gets each [#report]. It throws to fail the write.
  public static ScopedValue.Carrier handledBy(Consumer<String> handler) {
    return handledBy(handler, _ -> {});
  }

  /// Like [#handledBy(Consumer)], for a row. The second handler gets each [#offerReadBack].
  public static ScopedValue.Carrier handledBy(
      Consumer<String> onProblem, Consumer<ReadBack> onReadBack) {
    return ScopedValue.where(HANDLER, new Handler(onProblem, onReadBack));
  }

  /// Returns a scope in which the function creates each [#refusal] from its problem.
  public static ScopedValue.Carrier refusingWith(Function<String, RuntimeException> refusals) {
    return ScopedValue.where(REFUSALS, refusals);
  }

  /// Returns a scope in which a reported value fails, whatever an enclosing scope says.
  public static ScopedValue.Carrier failing() {
    return ScopedValue.where(HANDLER, FAILING);
  }

  /// Returns a scope in which a reported value is written, as earlier releases write it.
  public static ScopedValue.Carrier tolerating() {
    return TOLERATING;
  }

  /// Reports a value that earlier releases store, and returns if it must be written.
  ///
  /// @param problem must never change, because it is a rejection's reason at feature level 4
  public static void report(String problem) {
    HANDLER.orElse(FAILING).onProblem().accept(problem);
  }

  /// Lets a transaction read back the row that it is writing. Does nothing for any other value.
  public static void offerReadBack(ReadBack readBack) {
    HANDLER.orElse(FAILING).onReadBack().accept(readBack);
  }

  /// Reports a string that UTF-8 would change, but only in a scope, because reads encode keys too.
  public static void reportIfMalformed(String text, String problem) {
    if (HANDLER.isBound() && StringRequests.indexOfHalfPair(text) >= 0) {
      report(problem);
    }
  }

  /// Returns the exception for a value that no release stores. In a command, it is a [Rejection],
  /// because any other one halts a service without safeguards.
  ///
  /// @param problem must never change, because it is a rejection's reason below feature level 5
  public static RuntimeException refusal(String problem) {
    if (REFUSALS.isBound()) {
      return REFUSALS.get().apply(problem);
    }
    return HANDLER.isBound() ? new Rejection(problem) : new IllegalArgumentException(problem);
  }
}
