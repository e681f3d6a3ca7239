package io.bowline.raft.host.common;

/// The result of opening, creating, checking or destroying a replica.
///
/// @param detail the cause and the remedy; empty on success
public record HostResult(Status status, String detail) {
  public static final HostResult DONE = new HostResult(Status.DONE, "");

  /// The prefixes are frozen: they are the wire format, and `GroupAdmin` documents them.
  public enum Status {
    DONE(""),
    /// The host has kept the replica that it was asked to destroy.
    REFUSED("refused: "),
    /// The host has changed nothing, because a newer request may have overtaken this one.
    STALE("stale request: "),
    /// The operation may have taken effect in whole or in part.
    FAILED("");

    private final String prefix;

    Status(String prefix) {
      this.prefix = prefix;
    }
  }

  public static HostResult refused(String detail) {
    return new HostResult(Status.REFUSED, detail);
  }

  public static HostResult stale(String detail) {
    return new HostResult(Status.STALE, detail);
  }

  public static HostResult failed(String detail) {
    return new HostResult(Status.FAILED, detail);
  }

  /// An exception without a message must not yield the empty text, which means success.
  public static HostResult failed(Exception cause) {
    String message = cause.getMessage();
    return failed(message == null || message.isEmpty() ? cause.toString() : message);
  }

  public boolean isDone() {
    return status == Status.DONE;
  }

  /// Returns the form that host messages and `GroupsOutcome` carry.
  public String text() {
    return status.prefix + detail;
  }

  /// The inverse of [#text].
  public static HostResult parse(String text) {
    for (Status status : Status.values()) {
      if (!status.prefix.isEmpty() && text.startsWith(status.prefix)) {
        return new HostResult(status, text.substring(status.prefix.length()));
      }
    }
    return text.isEmpty() ? DONE : failed(text);
  }
}
