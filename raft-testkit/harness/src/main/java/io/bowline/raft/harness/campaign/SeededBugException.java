package io.bowline.raft.harness.campaign;

/// Thrown when the definition of a seeded bug (a deliberate defect that simulations must detect) is
/// malformed, or its patch no longer matches the source.
public final class SeededBugException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  SeededBugException(String message) {
    super(message);
  }
}
