package io.bowline.raft;

/** A host or node that cannot be opened: says what is wrong and the way out. */
public final class RaftException extends Exception {
  private static final long serialVersionUID = 1L;

  /** The causes that a start script can act on; the message says the way out of each. */
  public enum Reason {
    /** {@code resume} has found nothing. */
    NO_DIRECTORY,
    /** {@code bootstrap} or {@code join} has found a directory that {@code bootstrap} made. */
    MADE_BY_BOOTSTRAP,
    /** {@code bootstrap} has found a directory that {@code join} made, or that was renewed. */
    MADE_BY_JOIN,
    /** Any other one. */
    OTHER
  }

  /** Why it was thrown. */
  private final Reason reason;

  RaftException(String message) {
    this(Reason.OTHER, message);
  }

  RaftException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  RaftException(String message, Throwable cause) {
    super(message, cause);
    this.reason = Reason.OTHER;
  }

  /**
   * Tells the causes apart.
   *
   * @return why it was thrown
   */
  public Reason reason() {
    return reason;
  }

  /** What a lower layer said, which is a full thought already. */
  static RaftException of(Throwable cause) {
    return new RaftException(String.valueOf(cause.getMessage()), cause);
  }
}
