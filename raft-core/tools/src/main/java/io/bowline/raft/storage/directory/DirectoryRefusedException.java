package io.bowline.raft.storage.directory;

import java.io.IOException;

/// Thrown when [Renewal], [DisasterRecovery] or [Restoration] refuses a request. The directory is
/// unchanged.
public final class DirectoryRefusedException extends IOException {
  private static final long serialVersionUID = 1L;

  /// The reason for a refusal. The exception message gives the remedy.
  public enum Reason {
    /// The directory has no identity file.
    NO_DIRECTORY,
    /// The target directory is not empty.
    NOT_EMPTY,
    /// A running process has the directory open.
    RUNNING,
    /// The replica has log entries, but never completed bootstrap.
    NOT_FOUNDED,
    /// The log is corrupt.
    DAMAGED,
    /// The replica is its group's only voter. A renewal would turn it into a new replica that a
    /// leader must add to the group, and no leader could exist.
    ONLY_VOTER,
    /// An earlier recovery of this directory is unfinished.
    RECOVERY_BEGUN,
    /// A rebuild from peers is unfinished, and the files that it set aside may hold more data.
    REBUILDING,
    /// An interrupted restore or migration left the directory incomplete.
    INCOMPLETE
  }

  private final Reason reason;

  DirectoryRefusedException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  /// Returns the reason for the refusal.
  public Reason reason() {
    return reason;
  }
}
