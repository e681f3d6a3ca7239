package io.bowline.raft.runtime.database;

import java.util.function.Consumer;

/// Tracks the known faults of a database (durability.md rule P8). This class only records facts,
/// and performs no I/O. [State#after] is the table of transitions, and [State#allows] marks the
/// impossible ones.
///
/// Thread-safe, because the thread that meets an error records it. Queries take no lock.
final class DatabaseCondition {
  enum State {
    INTACT,
    /// A read has failed, and the replica may not heal. It keeps applying.
    DAMAGED,
    /// Like [#DAMAGED], but the replica asks the leader for a snapshot.
    REQUESTING,
    /// Lost data has failed a batch, a sync, a restore or the start. Applying must stop.
    UNUSABLE,
    /// Both [#UNUSABLE] and [#REQUESTING].
    UNUSABLE_REQUESTING;

    State after(Event event) {
      return switch (event) {
        case READ_FAILED -> isUnusable() ? UNUSABLE : DAMAGED;
        case READ_FAILED_MAY_HEAL -> isUnusable() ? UNUSABLE_REQUESTING : REQUESTING;
        case CORRUPTED -> wantsSnapshot() ? UNUSABLE_REQUESTING : UNUSABLE;
        case REPLACED -> INTACT;
        case RETRIED -> REQUESTING;
      };
    }

    boolean allows(Event event) {
      return isDamaged() || (event != Event.REPLACED && event != Event.RETRIED);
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

  enum Event {
    READ_FAILED,
    READ_FAILED_MAY_HEAL,
    CORRUPTED,
    REPLACED,
    /// The database has reopened after a failed read. That does not prove every block readable.
    RETRIED
  }

  private final Consumer<String> onBug;

  /// Any thread may report damage, under the lock. Only the apply stage ends it.
  private volatile State state = State.INTACT;

  /// Whether a snapshot may replace the damaged database, and no restore has tried it yet. Set by
  /// the thread that reports the snapshot, and cleared by the apply stage.
  private volatile boolean hasReplacement;

  /// True from an error that reopening cures until the database is open and reloaded. Set by the
  /// apply stage or a sync's thread, and cleared by the apply stage while no sync is pending.
  private volatile boolean mustReopen;

  DatabaseCondition(Consumer<String> onBug) {
    this.onBug = onBug;
  }

  /// Returns the previous state. Called only by [DatabaseDamage].
  synchronized State on(Event event) {
    State before = state;
    if (!before.allows(event)) {
      onBug.accept(event + " while the database is " + before);
    }
    state = before.after(event);
    return before;
  }

  /// Notes that a full snapshot is on disk, and returns whether the database needs one.
  boolean offerReplacement() {
    State current = state;
    hasReplacement = current.wantsSnapshot() || current.isUnusable();
    return hasReplacement;
  }

  /// Call it before looking at the snapshot files, so that a later arrival is not missed.
  void onReplacementTried() {
    hasReplacement = false;
  }

  void onReopeningNeeded() {
    mustReopen = true;
  }

  void onReopeningEnded() {
    if (!mustReopen) {
      onBug.accept("a reopening ended that was never needed");
    }
    mustReopen = false;
  }

  State state() {
    return state;
  }

  boolean hasReplacement() {
    return hasReplacement;
  }

  boolean mustReopen() {
    return mustReopen;
  }
}
