package io.bowline.raft.core;

import java.util.Locale;

/// A reason why a replica is not able to serve, in order of precedence. [ServingMonitor] detects
/// them. Each reason states what the replica can still do, so that the code which chooses
/// successors or guards quorums needs no change for a new reason.
public enum ServingProblem {
  UNREACHABLE("has not responded recently", false, false),
  DISK_FULL("accepts no entries because its disk is full", false, false),
  DISK_STALLED("has a log write that does not complete", false, false),
  NEEDS_SNAPSHOT("is waiting for a snapshot from the leader", false, false),
  LOG_LAGGING("is not keeping up with the leader's log", false, true),
  COMMIT_STALLED("cannot replicate its entries to a quorum", true, true),
  APPLY_LAGGING("is more than an election timeout behind in applying entries", true, true),

  /// The normal state for a moment after an election or a reconnection.
  CATCHING_UP("has not yet reported that it has applied the log", true, true),

  /// Appears only in [CoreStatus], for a follower without another problem. Such a follower is able
  /// to serve, but should not be chosen to lead.
  DECLINES_LEADERSHIP(
      "declines leadership because it is drained, has diverged, has a damaged database or recently"
          + " failed as leader",
      true,
      true);

  private final String description;
  private final boolean storesEntries;
  private final boolean mayTakeOver;

  ServingProblem(String description, boolean storesEntries, boolean mayTakeOver) {
    this.description = description;
    this.storesEntries = storesEntries;
    this.mayTakeOver = mayTakeOver;
  }

  /// Returns the code that the status shows. It is a stable interface.
  public String code() {
    return name().toLowerCase(Locale.ROOT);
  }

  /// Returns the rest of a sentence whose subject is the replica.
  public String description() {
    return description;
  }

  /// Returns whether the replica still stores new entries promptly, and so helps to commit them.
  public boolean storesEntries() {
    return storesEntries;
  }

  /// Returns whether the replica may become the successor if no voter is able to serve.
  boolean mayTakeOver() {
    return mayTakeOver;
  }
}
