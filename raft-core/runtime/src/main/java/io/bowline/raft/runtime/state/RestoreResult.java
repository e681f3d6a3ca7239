package io.bowline.raft.runtime.state;

import io.bowline.raft.runtime.exec.ExceptionRedactor;

/// How one attempt to restore a snapshot, or to reopen a database, has ended.
public sealed interface RestoreResult {
  /// The state is valid, and the log holds the entries after it.
  record Restored() implements RestoreResult {}

  /// No local snapshot is recent enough, so applying waits for the leader's.
  record NeedsPeer() implements RestoreResult {}

  /// The database lacked space or descriptors, or failed a read. The store repeats the restore
  /// after a pause.
  record Retry() implements RestoreResult {}

  /// The database has stopped. The store reopens it after a pause, and then tries again.
  record Reopen() implements RestoreResult {}

  /// The node must halt. `remedy` ends the message, and may be empty.
  record Halt(boolean wasReopening, Throwable cause, String remedy) implements RestoreResult {
    public String reason() {
      String action = wasReopening ? "reopened: " : "restored from a snapshot: ";
      return "the state cannot be " + action + ExceptionRedactor.redactUnlessIo(cause) + remedy;
    }
  }
}
