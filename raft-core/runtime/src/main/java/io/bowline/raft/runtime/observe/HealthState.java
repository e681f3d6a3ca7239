package io.bowline.raft.runtime.observe;

import io.bowline.raft.runtime.exec.DeadlineTimer;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Decides whether a node is serving its group, from its leader, disk and apply progress. Callers
/// supply the observations and the time. See docs/operations/health.md for how quickly each problem
/// is detected.
///
/// Owned by the Raft stage.
public final class HealthState {
  /// The reasons for not serving, in order of precedence. Their names are a stable interface.
  public enum Problem {
    ENDED("the node was closed or has halted"),
    REMOVED("the node was removed from its group"),
    OUTVOTED(
        "a majority of the voters has other replies or another state than this replica: see"
            + " docs/operations/diverged.md"),
    SEPARATE_GROUP(
        "a listed host belongs to another group of this name: see"
            + " docs/operations/founding.md#nodes-have-different-bootstrap-ids"),
    NO_LEADER("no leader is known"),
    CONTRADICTED("a leader tried to overwrite committed entries"),
    DISK_FULL("the disk has no space for the log or the database"),
    DISK_STALLED("a log write has not completed within an election timeout"),
    APPLY_STUCK("a call of the state machine has not returned within an election timeout"),
    COMMIT_STALLED("the leader cannot replicate its entries to a quorum"),
    BEHIND("the node has not yet applied the entries that were committed when it started"),
    LEVEL_TOO_OLD(
        "the group's application level is below this node's oldestApplicationLevel: run bowline"
            + " admin raise-application-level"),
    REPLACING("a lost replica of this node is still a voter"),
    PLACED_GROUPS(
        "the host is starting, which needs resumeAll, or a placed group misses its replica on this"
            + " host");

    private final String description;

    Problem(String description) {
      this.description = description;
    }

    public String code() {
      return name().toLowerCase(Locale.ROOT);
    }

    public String description() {
      return description;
    }
  }

  /// Tracks how long a stage has had pending work without making progress.
  private static final class StallDetector {
    private boolean pending;
    private long position;
    private long deadlineNanos;

    void update(boolean pendingNow, long positionNow, long nextDeadlineNanos) {
      if (pendingNow && (!pending || positionNow != position)) {
        deadlineNanos = nextDeadlineNanos;
        position = positionNow;
      }
      pending = pendingNow;
    }

    boolean isStuck(long nowNanos) {
      return pending && nowNanos - deadlineNanos >= 0;
    }
  }

  private final long stallTimeoutNanos;
  private final StallDetector apply = new StallDetector();
  private final StallDetector disk = new StallDetector();
  private boolean stopped;
  private boolean removed;
  private boolean outvoted;
  private boolean separateGroup;
  private boolean knowsLeader;
  private boolean contradicted;
  private boolean full;
  private boolean commitStalled;
  private boolean caughtUp;
  private boolean levelTooOld;
  private boolean replacing;
  private boolean hostUnready;

  /// Creates the health state. A log write or the state machine counts as stalled after
  /// `stallTimeoutNanos` without progress, which is one election timeout.
  public HealthState(long stallTimeoutNanos) {
    this.stallTimeoutNanos = stallTimeoutNanos;
  }

  /// Records that the node was closed or has halted.
  public void onStopped() {
    stopped = true;
  }

  /// Records that this replica was removed from the group (identity.md rule 17).
  public void onRemoved() {
    removed = true;
  }

  /// Records whether this replica is outvoted (protocol.md rule 45).
  public void setOutvoted(boolean active) {
    outvoted = active;
  }

  /// Records whether a separate group of the same name keeps this one from serving.
  public void setSeparateGroup(boolean active) {
    separateGroup = active;
  }

  /// Records whether a leader is known, which may be this node.
  public void setLeaderKnown(boolean known) {
    knowsLeader = known;
  }

  /// Whether the node is still in the group and knows no leader.
  public boolean lacksLeader() {
    return !knowsLeader && !removed;
  }

  /// Records whether a leader's message conflicts with locally committed entries (durability.md
  /// rule P4).
  public void setContradicted(boolean active) {
    contradicted = active;
  }

  /// Records whether the disk has free space for the log.
  public void setDiskSpaceAvailable(boolean available) {
    full = !available;
  }

  /// Records whether a log write is in progress, to detect a stalled disk. A changed `number` shows
  /// that the disk is making progress. The write may take one stall timeout for each of its
  /// `fsyncs`.
  public void recordWriteProgress(boolean inProgress, long number, int fsyncs, long nowNanos) {
    disk.update(inProgress, number, nowNanos + fsyncs * stallTimeoutNanos);
  }

  /// Records whether the apply stage is running or has work. Any finished iteration is progress,
  /// whether it applied entries, answered reads or captured a snapshot.
  public void recordApplyProgress(boolean isBusy, long iterations, long nowNanos) {
    apply.update(isBusy, iterations, nowNanos + stallTimeoutNanos);
  }

  /// Records whether the entries that were committed at startup have been applied.
  public void setCaughtUp(boolean applied) {
    caughtUp = applied;
  }

  /// Records whether the state machine can no longer apply commands at the group's level.
  public void setLevelTooOld(boolean active) {
    levelTooOld = active;
  }

  /// Records whether an earlier replica with this node's ID still counts toward the quorum.
  public void setReplacing(boolean active) {
    replacing = active;
  }

  /// Records whether a placed group may lack the vote of this node's host.
  public void setHostUnready(boolean active) {
    hostUnready = active;
  }

  /// Whether the apply stage is stuck, even if another problem takes precedence.
  public boolean isApplyStuck(long nowNanos) {
    return apply.isStuck(nowNanos);
  }

  /// Records whether this node is a leader whose entries do not commit.
  public void setCommitStalled(boolean stalled) {
    commitStalled = stalled;
  }

  /// Why the node is not serving, or null if it is.
  public @Nullable Problem problem(long nowNanos) {
    if (stopped) {
      return Problem.ENDED;
    }
    if (removed) {
      return Problem.REMOVED;
    }
    if (outvoted) {
      return Problem.OUTVOTED;
    }
    if (separateGroup) {
      return Problem.SEPARATE_GROUP;
    }
    if (!knowsLeader) {
      return Problem.NO_LEADER;
    }
    if (contradicted) {
      return Problem.CONTRADICTED;
    }
    if (full) {
      return Problem.DISK_FULL;
    }
    if (disk.isStuck(nowNanos)) {
      return Problem.DISK_STALLED;
    }
    if (isApplyStuck(nowNanos)) {
      return Problem.APPLY_STUCK;
    }
    if (commitStalled) {
      return Problem.COMMIT_STALLED;
    }
    if (!caughtUp) {
      return Problem.BEHIND;
    }
    if (levelTooOld) {
      return Problem.LEVEL_TOO_OLD;
    }
    if (replacing) {
      return Problem.REPLACING;
    }
    return hostUnready ? Problem.PLACED_GROUPS : null;
  }

  /// The next time at which a stall could be detected, or [DeadlineTimer#NEVER].
  public long nextCheckNanos(long nowNanos) {
    return Math.min(stallDeadline(disk, nowNanos), stallDeadline(apply, nowNanos));
  }

  private static long stallDeadline(StallDetector detector, long nowNanos) {
    boolean mayStall = detector.pending && !detector.isStuck(nowNanos);
    return mayStall ? detector.deadlineNanos : DeadlineTimer.NEVER;
  }
}
