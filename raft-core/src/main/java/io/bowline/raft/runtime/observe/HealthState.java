package io.bowline.raft.runtime.observe;

import io.bowline.raft.runtime.exec.DeadlineTimer;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a node is serving its group, from its leader, disk and apply progress. Callers
 * supply the observations and the time. See docs/operations/health.md for how quickly each problem
 * is detected.
 *
 * <p>Owned by the Raft stage.
 */
public final class HealthState {
  /** The reasons for not serving, in order of precedence. */
  public enum Trouble {
    ENDED("the node was closed or has halted"),
    REMOVED("the node was removed from its group"),
    NO_LEADER("no leader is known"),
    CONTRADICTED("a leader tried to overwrite committed entries"),
    DISK_FULL("the disk has no space for another log segment"),
    DISK_STALLED("a log write has not completed within an election timeout"),
    APPLY_STUCK("the state machine has pending work but made no progress for an election timeout"),
    BEHIND("the node has not yet applied the entries that were committed when it started");

    private final String meaning;

    Trouble(String meaning) {
      this.meaning = meaning;
    }

    String meaning() {
      return meaning;
    }
  }

  /** Tracks how long a stage has had pending work without making progress. */
  private static final class Moves {
    private boolean waits;
    private long mark;
    private long sinceNanos;

    void seen(boolean waitsNow, long markNow, long nowNanos) {
      if (waitsNow && (!waits || markNow != mark)) {
        sinceNanos = nowNanos;
        mark = markNow;
      }
      waits = waitsNow;
    }

    boolean isStuck(long nowNanos, long patienceNanos) {
      return waits && nowNanos - sinceNanos >= patienceNanos;
    }
  }

  private final long patienceNanos;
  private final Moves apply = new Moves();
  private final Moves disk = new Moves();
  private boolean ended;
  private boolean removed;
  private boolean knowsLeader;
  private boolean contradicted;
  private boolean full;
  private boolean goalIsSet;
  private long goal;
  private long lastApplied;

  /** Creates the state. The stall timeout is one election timeout. */
  public HealthState(long patienceNanos) {
    this.patienceNanos = patienceNanos;
  }

  /** Records that the node was closed or has halted. */
  public void ended() {
    ended = true;
  }

  /** Records that this replica was removed from the group (identity 17). */
  public void removed() {
    removed = true;
  }

  /** Records whether a leader is known, which may be this node. */
  public void leader(boolean known) {
    knowsLeader = known;
  }

  /** Whether the node is still in the group and knows no leader. */
  public boolean lacksLeader() {
    return !knowsLeader && !removed;
  }

  /**
   * Records whether a leader's message conflicts with locally committed entries (durability P4).
   */
  public void contradicted(boolean now) {
    contradicted = now;
  }

  /** Records whether the disk has free space for the log. */
  public void room(boolean available) {
    full = !available;
  }

  /** Records whether a log write is in progress. A new write number counts as progress. */
  public void writes(boolean underWay, long number, long nowNanos) {
    disk.seen(underWay, number, nowNanos);
  }

  /**
   * Records the applied index, the highest index that may be applied, and whether the apply stage
   * has work.
   */
  public void applies(long applied, long applicable, boolean workWaits, long nowNanos) {
    lastApplied = applied;
    apply.seen(workWaits, applied, nowNanos);
    if (!goalIsSet && knowsLeader && applicable > 0) { // first commit index since startup
      goalIsSet = true;
      goal = applicable;
    }
  }

  /** Why the node is not serving, or null if it is. */
  public @Nullable Trouble trouble(long nowNanos) {
    if (ended) {
      return Trouble.ENDED;
    }
    if (removed) {
      return Trouble.REMOVED;
    }
    if (!knowsLeader) {
      return Trouble.NO_LEADER;
    }
    if (contradicted) {
      return Trouble.CONTRADICTED;
    }
    if (full) {
      return Trouble.DISK_FULL;
    }
    if (disk.isStuck(nowNanos, patienceNanos)) {
      return Trouble.DISK_STALLED;
    }
    if (apply.isStuck(nowNanos, patienceNanos)) {
      return Trouble.APPLY_STUCK;
    }
    return goalIsSet && lastApplied >= goal ? null : Trouble.BEHIND;
  }

  /** The next time at which a stall could be detected, or {@link DeadlineTimer#NEVER}. */
  public long nextLookNanos(long nowNanos) {
    return Math.min(next(disk, nowNanos), next(apply, nowNanos));
  }

  private long next(Moves moves, long nowNanos) {
    boolean canTurn = moves.waits && !moves.isStuck(nowNanos, patienceNanos);
    return canTurn ? moves.sinceNanos + patienceNanos : DeadlineTimer.NEVER;
  }
}
