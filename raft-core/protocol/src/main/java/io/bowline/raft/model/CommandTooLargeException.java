package io.bowline.raft.model;

/// Thrown when an encoded command exceeds `maxCommandBytes`. The command was not sent, and retrying
/// it cannot succeed.
public final class CommandTooLargeException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private final long bytes;
  private final long limit;

  /// Creates an exception from the encoded size and the limit, both in bytes.
  public CommandTooLargeException(long bytes, long limit) {
    super(
        "a command of "
            + bytes
            + " bytes is over maxCommandBytes="
            + limit
            + ": split it, or store the data elsewhere and replicate only a reference to it");
    this.bytes = bytes;
    this.limit = limit;
  }

  /// Returns the command's encoded size in bytes.
  public long bytes() {
    return bytes;
  }

  /// Returns the limit in bytes.
  public long limit() {
    return limit;
  }
}
