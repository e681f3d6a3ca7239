package io.bowline.raft.testkit.linearizability;

/// Limits the linearizability search for one key. A search that exceeds a limit ends with
/// [Verdict.GaveUp].
///
/// @param steps maximum number of model steps, at least 1
/// @param bytes maximum estimated memory for visited search states, at least 1
public record Budget(long steps, long bytes) {
  /// Twenty million steps and 64 MiB. This allows seconds of search; typical histories need
  /// milliseconds.
  public static final Budget DEFAULT = new Budget(20_000_000, 64L << 20);

  /// Validates the limits.
  ///
  /// @throws IllegalArgumentException if either limit is not positive
  public Budget {
    if (steps < 1 || bytes < 1) {
      throw new IllegalArgumentException(
          "budget limits must be positive: steps=" + steps + ", bytes=" + bytes);
    }
  }
}
