package io.bowline.raft;

import io.bowline.raft.host.common.HostException;
import java.util.Arrays;

/// Thrown when a host or node cannot be opened. The message gives the cause and the remedy.
public final class RaftException extends Exception {
  private static final long serialVersionUID = 1L;

  /// The causes that startup code may want to handle separately.
  public enum Reason {
    /// `resume` or `resumeDirectory` found no stored data.
    NO_DIRECTORY,
    /// `bootstrap` or `join` found a directory that an earlier `bootstrap` created.
    MADE_BY_BOOTSTRAP,
    /// `bootstrap` was called on a directory that is meant for joining an existing group. Either
    /// `join` or the `renew` command-line tool prepared it.
    MADE_BY_JOIN,
    /// Any other cause; see the exception message.
    OTHER,
    /// The directory is corrupt, and the leaders did not agree in time to
    /// [rebuild][RaftHost.Builder#rebuildFromPeers(java.time.Duration)] it. Its files are
    /// unchanged, and a later attempt may succeed.
    REBUILD_NOT_AGREED
  }

  /// The category of the failure.
  private final Reason reason;

  RaftException(String message) {
    this(Reason.OTHER, message);
  }

  private RaftException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  RaftException(String message, Throwable cause) {
    super(message, cause);
    this.reason = Reason.OTHER;
  }

  /// Returns the category of the failure.
  ///
  /// @return the reason; never null
  public Reason reason() {
    return reason;
  }

  /// Copies an internal exception. Wrapping it would hide the cause that callers inspect.
  static RaftException of(HostException failure) {
    Reason reason =
        switch (failure.reason()) {
          case NO_DIRECTORY -> Reason.NO_DIRECTORY;
          case MADE_BY_BOOTSTRAP -> Reason.MADE_BY_BOOTSTRAP;
          case MADE_BY_JOIN -> Reason.MADE_BY_JOIN;
          case OTHER -> Reason.OTHER;
          case REBUILD_NOT_AGREED -> Reason.REBUILD_NOT_AGREED;
        };
    RaftException converted = new RaftException(reason, String.valueOf(failure.getMessage()));
    if (failure.getCause() != null) {
      converted.initCause(failure.getCause());
    }
    converted.setStackTrace(failure.getStackTrace());
    Arrays.stream(failure.getSuppressed()).forEach(converted::addSuppressed);
    return converted;
  }
}
