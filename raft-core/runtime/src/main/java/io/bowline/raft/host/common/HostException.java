package io.bowline.raft.host.common;

/// A failure to open, create or destroy a replica or directory. The message gives the cause and the
/// remedy. The public API converts this exception to a `RaftException`.
public final class HostException extends Exception {
  private static final long serialVersionUID = 1L;

  /// The causes that `RaftException.Reason` documents.
  public enum Reason {
    NO_DIRECTORY,
    MADE_BY_BOOTSTRAP,
    MADE_BY_JOIN,
    OTHER,
    REBUILD_NOT_AGREED
  }

  private final Reason reason;

  public HostException(String message) {
    this(Reason.OTHER, message);
  }

  public HostException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  public HostException(String message, Throwable cause) {
    super(message, cause);
    this.reason = Reason.OTHER;
  }

  /// Wraps an exception from a lower layer and reuses its message, which needs no added context.
  public static HostException of(Throwable cause) {
    return new HostException(String.valueOf(cause.getMessage()), cause);
  }

  public Reason reason() {
    return reason;
  }
}
