package io.bowline.raft.core;

/// Signals a bug in Bowline. The replica halts and keeps its files rather than risk wrong results.
final class InvariantViolation extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  private final String invariant;

  InvariantViolation(Invariant invariant, long actual, long bound) {
    super(invariant.name() + " broken: " + invariant.meaning() + "; " + actual + " vs " + bound);
    this.invariant = invariant.name();
  }

  /// Returns the invariant's name, as listed in docs/design/protocol.md.
  String invariant() {
    return invariant;
  }
}
