package io.bowline.raft.runtime.apply;

/**
 * Whether a replica's state is usable, and what must happen before it is usable again
 * (durability.md rules P6 and P8). This class only records facts, and performs no I/O.
 *
 * <p>{@link Database} describes the damage, and {@link Phase} the apply stage's next step. They are
 * independent, because a damaged database keeps serving, and an intact one can fall behind the log.
 * Each has its table of transitions in a method named {@code after}. A healing takes these steps:
 *
 * <ol>
 *   <li>A read fails, and the database becomes {@code REQUESTING}. The phase stays {@code
 *       APPLYING}.
 *   <li>The snapshot arrives. The content becomes invalid, and the phase {@code RESTORING_LOST}.
 *   <li>The restore ends. The content is valid, the database {@code INTACT}, and the phase {@code
 *       APPLYING}. Reads wait for the {@linkplain #replayIndex replay index}.
 * </ol>
 *
 * <p>Only the apply stage changes this object, except where noted. Any thread may query it, except
 * for the two indexes that are confined to that stage. Queries take no lock.
 */
final class ReplicaCondition {
  enum Database {
    INTACT,
    /** A read has failed, and the replica may not heal. It keeps applying. */
    DAMAGED,
    /** Like {@link #DAMAGED}, but the replica asks the leader for a snapshot. */
    REQUESTING,
    /** Lost data has failed a batch, a sync, a restore or the start. Applying must stop. */
    UNUSABLE,
    /** Both {@link #UNUSABLE} and {@link #REQUESTING}. */
    UNUSABLE_REQUESTING;

    Database after(DatabaseEvent event) {
      return switch (event) {
        case READ_FAILED -> isUnusable() ? UNUSABLE : DAMAGED;
        case READ_FAILED_MAY_HEAL -> isUnusable() ? UNUSABLE_REQUESTING : REQUESTING;
        case CORRUPTED -> wantsSnapshot() ? UNUSABLE_REQUESTING : UNUSABLE;
        case REPLACED -> INTACT;
      };
    }

    boolean isDamaged() {
      return this != INTACT;
    }

    boolean wantsSnapshot() {
      return this == REQUESTING || this == UNUSABLE_REQUESTING;
    }

    boolean isUnusable() {
      return this == UNUSABLE || this == UNUSABLE_REQUESTING;
    }
  }

  enum DatabaseEvent {
    READ_FAILED,
    READ_FAILED_MAY_HEAL,
    CORRUPTED,
    REPLACED
  }

  enum Phase {
    APPLYING,
    /**
     * A local snapshot must be restored, or the database reopened, before more entries can be
     * applied.
     */
    RESTORING,
    /** No local snapshot is recent enough, so the replica waits for the leader's. */
    LOST,
    /** Like {@link #RESTORING}, but the Raft stage has been told that the state is lost. */
    RESTORING_LOST;

    Phase after(PhaseEvent event) {
      return switch (event) {
        case RESTORE_NEEDED -> isReportedLost() ? RESTORING_LOST : RESTORING;
        case SNAPSHOT_RECEIVED -> this == LOST ? RESTORING_LOST : this;
        case HEALING_STARTED -> RESTORING_LOST;
        case RESTORE_INSUFFICIENT -> LOST;
        case RESTORE_ENDED -> APPLYING;
      };
    }

    boolean isReportedLost() {
      return this == LOST || this == RESTORING_LOST;
    }
  }

  enum PhaseEvent {
    RESTORE_NEEDED,
    SNAPSHOT_RECEIVED,
    HEALING_STARTED,
    RESTORE_INSUFFICIENT,
    RESTORE_ENDED
  }

  // Written under the lock.
  private volatile Database database = Database.INTACT;
  private volatile Phase phase = Phase.APPLYING;

  /** False from the start of a healing or a restore until a restore has finished. */
  private volatile boolean isContentValid = true;

  /** Whether a snapshot has arrived for a damaged database, and no restore has tried it yet. */
  private volatile boolean hasReplacement;

  /** True from an error that reopening cures until the database is open and reloaded. */
  private volatile boolean mustReopen;

  private volatile boolean isDiskFull;
  private volatile long replayIndex;

  /** The end of the last batch that failed on corruption. Confined to the apply stage. */
  private long corruptBatchEnd;

  /** The last command that is too old to apply, or 0. Confined to the apply stage. */
  private long tooOldIndex;

  // ---- transitions

  /** Returns the previous state. Called only by {@link DatabaseDamage}, on any thread. */
  synchronized Database on(DatabaseEvent event) {
    Database before = database;
    database = before.after(event);
    return before;
  }

  private synchronized Phase on(PhaseEvent event) {
    Phase before = phase;
    phase = before.after(event);
    return before;
  }

  void onRestoreNeeded() {
    on(PhaseEvent.RESTORE_NEEDED);
  }

  /** Returns whether the apply stage was waiting for this snapshot. Thread-safe. */
  boolean onSnapshotReceived() {
    Database current = database;
    hasReplacement = current.wantsSnapshot() || current.isUnusable();
    return on(PhaseEvent.SNAPSHOT_RECEIVED) == Phase.LOST || hasReplacement;
  }

  /** Call it before looking at the snapshot files, so that a later arrival is not missed. */
  void onReplacementTried() {
    hasReplacement = false;
  }

  void onHealingStarted(long applied) {
    onRewinding(applied);
    isContentValid = false;
    on(PhaseEvent.HEALING_STARTED);
  }

  /** Call it before the state may return to an earlier index. */
  void onRewinding(long applied) {
    replayIndex = Math.max(replayIndex, applied);
  }

  /** Any thread may set the flag. The apply stage clears it while no sync is pending. */
  void setMustReopen(boolean must) {
    mustReopen = must;
  }

  /** Returns whether the Raft stage must be told, because {@code isLost} is news to it. */
  boolean onRestoreEnded(boolean isLost) {
    Phase before = on(isLost ? PhaseEvent.RESTORE_INSUFFICIENT : PhaseEvent.RESTORE_ENDED);
    return isLost != before.isReportedLost();
  }

  void setContentValid(boolean isValid) {
    isContentValid = isValid;
  }

  void setDiskFull(boolean isFull) {
    isDiskFull = isFull;
  }

  void onBatchCorrupt(long lastIndex) {
    corruptBatchEnd = lastIndex;
  }

  /** Returns false if this command was already known to be too old. */
  boolean onCommandTooOld(long index) {
    boolean isNew = index != tooOldIndex;
    tooOldIndex = index;
    return isNew;
  }

  // ---- queries

  Database database() {
    return database;
  }

  boolean mustRestore() {
    Phase current = phase;
    return current == Phase.RESTORING || current == Phase.RESTORING_LOST;
  }

  boolean mustReopen() {
    return mustReopen;
  }

  boolean isLost() {
    return phase == Phase.LOST;
  }

  /** If false, no entry may be applied and no read answered. */
  boolean isContentValid() {
    return isContentValid;
  }

  boolean hasReplacement() {
    return hasReplacement;
  }

  boolean isDiskFull() {
    return isDiskFull;
  }

  /** Whether the apply stage must decide if it gives up the damaged state. */
  boolean mayStartHealing() {
    return isContentValid && (hasReplacement || database.isUnusable());
  }

  /** If the same entries fail in a new database, another healing would not help either. */
  boolean hasPassedCorruptBatch(long applied) {
    return applied >= corruptBatchEnd;
  }

  /** Whether applying cannot continue from this index, even if the log holds every entry. */
  boolean needsSnapshot(long applied) {
    return !isContentValid || applied < tooOldIndex;
  }

  /**
   * The applied index before the latest healing or reopening. No read is answered below it, so that
   * this replica's reads never go back in time.
   */
  long replayIndex() {
    return replayIndex;
  }
}
