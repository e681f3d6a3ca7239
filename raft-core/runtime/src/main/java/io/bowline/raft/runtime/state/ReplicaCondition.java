package io.bowline.raft.runtime.state;

import java.util.function.Consumer;

/// Whether a replica's state is usable, and what the apply stage must do next (durability.md rule
/// P6). This class only records facts, and performs no I/O. `Phase.after` is the table of
/// transitions, and `Phase.allows` marks the impossible ones.
///
/// A database's damage is recorded apart, because a damaged database keeps serving, and an intact
/// one can fall behind the log.
///
/// Only the apply stage changes this object, except for [#onSnapshotAvailable]. Any thread may
/// query it without a lock, except for [#needsSnapshot].
public final class ReplicaCondition {
  enum Phase {
    APPLYING,
    /// A local snapshot must be restored, or the database reopened, before more entries can be
    /// applied.
    RESTORING,
    /// No local snapshot is recent enough, so the replica waits for the leader's.
    LOST,
    /// Like [#RESTORING], but the Raft stage has been told that the state is lost.
    RESTORING_LOST;

    Phase after(PhaseEvent event) {
      return switch (event) {
        case RESTORE_NEEDED -> isReportedLost() ? RESTORING_LOST : RESTORING;
        case SNAPSHOT_AVAILABLE -> this == LOST ? RESTORING_LOST : this;
        case HEALING_STARTED -> RESTORING_LOST;
        case RESTORE_INSUFFICIENT -> LOST;
        case RESTORE_ENDED -> APPLYING;
      };
    }

    /// Only a restore that has begun can end.
    boolean allows(PhaseEvent event) {
      return switch (event) {
        case RESTORE_NEEDED, SNAPSHOT_AVAILABLE, HEALING_STARTED -> true;
        case RESTORE_INSUFFICIENT, RESTORE_ENDED -> isRestoring();
      };
    }

    boolean isRestoring() {
      return this == RESTORING || this == RESTORING_LOST;
    }

    boolean isReportedLost() {
      return this == LOST || this == RESTORING_LOST;
    }
  }

  enum PhaseEvent {
    RESTORE_NEEDED,
    SNAPSHOT_AVAILABLE,
    HEALING_STARTED,
    RESTORE_INSUFFICIENT,
    RESTORE_ENDED
  }

  private final Consumer<String> onBug;

  /// Written under the lock, by the apply stage and by the thread that reports a snapshot.
  private volatile Phase phase = Phase.APPLYING;

  /// False from the start of a healing or a restore until a restore has finished.
  private volatile boolean isContentValid = true;

  private volatile long replayIndex;

  /// The last command that is too old to apply, or 0. Confined to the apply stage.
  private long tooOldIndex;

  /// `onBug` receives each impossible transition, which then takes effect all the same.
  public ReplicaCondition(Consumer<String> onBug) {
    this.onBug = onBug;
  }

  // ---- transitions

  private synchronized Phase on(PhaseEvent event) {
    Phase before = phase;
    if (!before.allows(event)) {
      onBug.accept(event + " in phase " + before);
    }
    phase = before.after(event);
    return before;
  }

  public void onRestoreNeeded() {
    on(PhaseEvent.RESTORE_NEEDED);
  }

  /// Returns whether the apply stage was waiting for this snapshot. Thread-safe.
  public boolean onSnapshotAvailable() {
    return on(PhaseEvent.SNAPSHOT_AVAILABLE) == Phase.LOST;
  }

  public void onHealingStarted(long applied) {
    onRewinding(applied);
    isContentValid = false;
    on(PhaseEvent.HEALING_STARTED);
  }

  /// Call it before the state may return to an earlier index.
  public void onRewinding(long applied) {
    replayIndex = Math.max(replayIndex, applied);
  }

  /// Returns whether the Raft stage must be told, because `isLost` is news to it.
  public boolean onRestoreEnded(boolean isLost) {
    Phase before = on(isLost ? PhaseEvent.RESTORE_INSUFFICIENT : PhaseEvent.RESTORE_ENDED);
    return isLost != before.isReportedLost();
  }

  /// Call it before a restore overwrites the state, or if the stored state cannot be used.
  public void onContentInvalidated() {
    isContentValid = false;
  }

  public void onContentRestored() {
    if (isContentValid || !mustRestore()) {
      onBug.accept("the content was restored outside a restore, in phase " + phase);
    }
    isContentValid = true;
  }

  /// Returns false if this command was already known to be too old.
  public boolean onCommandTooOld(long index) {
    boolean isNew = index != tooOldIndex;
    tooOldIndex = index;
    return isNew;
  }

  // ---- queries

  public boolean mustRestore() {
    return phase.isRestoring();
  }

  public boolean isLost() {
    return phase == Phase.LOST;
  }

  /// If false, no entry may be applied and no read answered.
  public boolean isContentValid() {
    return isContentValid;
  }

  /// Whether applying cannot continue from this index, even if the log holds every entry.
  public boolean needsSnapshot(long applied) {
    return !isContentValid || applied < tooOldIndex;
  }

  /// The applied index before the latest healing or reopening. No read is answered below it, so
  /// that this replica's reads never go back in time.
  public long replayIndex() {
    return replayIndex;
  }
}
