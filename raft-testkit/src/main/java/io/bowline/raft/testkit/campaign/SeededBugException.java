package io.bowline.raft.testkit.campaign;

/** Thrown when a seeded bug is malformed or its patch no longer applies. */
public final class SeededBugException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  SeededBugException(String message) {
    super(message);
  }
}
