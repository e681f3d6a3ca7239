package io.bowline.raft.protocol;

/// Thrown when an encoded log entry fails validation.
public final class CorruptFrameException extends Exception {
  private static final long serialVersionUID = 1L;

  /// Creates an exception whose message gives the position and the failed check.
  public CorruptFrameException(String message) {
    super(message);
  }
}
