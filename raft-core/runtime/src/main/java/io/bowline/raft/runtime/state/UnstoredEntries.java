package io.bowline.raft.runtime.state;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/// Keeps the effects of *unstored* entries out of the replica's files (durability.md rule O5).
/// Those are the committed entries that a leader may apply before its own log has stored them.
///
/// 1. The Raft stage [publishes][#setStoredIndex] where the unstored entries begin, and only then
///    lets the apply stage have them.
/// 2. The apply stage passes that index to the database [around each batch][#followLog]. The
///    database holds the writes of later entries on the heap, and writes the others.
/// 3. A snapshot or a sync is captured at once, but starts only [after][#afterStored] the log and
///    the database have its entries.
/// 4. Held writes are [discarded][#discard] if the database fails or is replaced, and when the node
///    ends. The log or a snapshot brings them back, as after a crash.
///
/// Owned by the apply stage, except where noted.
public final class UnstoredEntries {
  /// The stored index while the log has every entry that the apply stage was given.
  public static final long ALL_STORED = Long.MAX_VALUE;

  private record Waiter(long index, Runnable action) {}

  private final UnstoredBudget.Account heldWrites;

  /// At most one snapshot and one sync wait, apart from abandoned ones.
  private final Queue<Waiter> waiters = new ConcurrentLinkedQueue<>();

  /// Not null if the state is in a database that can hold writes. Set before the stages run.
  private Applier.@Nullable Syncable database;

  /// Written by the Raft stage. An entry that was once at or below it stays so.
  private volatile long storedIndex = ALL_STORED;

  /// The latest [#storedIndex] that was acted on. No write up to it is held.
  private volatile long followedIndex = ALL_STORED;

  private volatile long applicableIndex = ALL_STORED;

  public UnstoredEntries(UnstoredBudget budget) {
    this.heldWrites = budget.openAccount();
  }

  /// Returns whether the state machine may apply unstored entries. Called once, while the node
  /// opens.
  public boolean attach(Applier applier) throws StorageException {
    Applier.Syncable syncable = applier.syncable();
    if (syncable == null) {
      return applier.durable() == null;
    }
    try {
      syncable.discardHeldWrites(); // an earlier node may not have finished its close
      database = syncable.holdWritesAfter(ALL_STORED).isPresent() ? syncable : null;
    } catch (Exception e) {
      throw new StorageException("the state machine failed to prepare for held writes: " + e, e);
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's holdWritesAfter");
    }
    return database != null;
  }

  /// Sets the index after which the unstored entries begin, or [#ALL_STORED]. Called by the Raft
  /// stage. Returns whether the index has changed.
  public boolean setStoredIndex(long index) {
    if (index == storedIndex) {
      return false;
    }
    storedIndex = index;
    return true;
  }

  /// Whether the apply stage was given an entry that the log lacks. Thread-safe.
  public boolean exist() {
    return storedIndex != ALL_STORED;
  }

  /// Whether the log has advanced, and a write, a batch or an action may await it. Thread-safe.
  public boolean hasWork() {
    long followed = followedIndex;
    return followed != ALL_STORED
        && followed != storedIndex
        && (database != null || !waiters.isEmpty());
  }

  /// Lets the database write what the log has stored, and runs the actions that waited for that.
  /// Call it after reading the target index and before a batch, and again after that batch.
  ///
  /// @return whether held writes were released
  public boolean followLog() throws Exception {
    long stored = storedIndex;
    long heldBefore = heldWrites.bytes();
    if (stored == ALL_STORED && followedIndex == ALL_STORED) {
      return false;
    } else if (database != null) {
      try {
        heldWrites.charge(database.holdWritesAfter(stored).orElseThrow());
      } finally {
        UserCodeGuard.clearInterrupt("the state machine's holdWritesAfter");
      }
      applicableIndex = heldWrites.isExhausted() ? stored : ALL_STORED;
    }
    followedIndex = stored;
    while (!waiters.isEmpty() && waiters.element().index() <= stored) {
      waiters.remove().action().run();
    }
    return heldWrites.bytes() < heldBefore;
  }

  /// Like [#followLog], but drops the waiting actions, because the node is stopping.
  public void followClosedLog(boolean hasStoredAll) throws Exception {
    waiters.clear();
    if (hasStoredAll) {
      storedIndex = ALL_STORED;
    }
    followLog();
  }

  /// The last entry that may be applied without exceeding the host's budget. Thread-safe.
  public long applicableIndex() {
    return applicableIndex;
  }

  /// Whether the log and the database have the entries up to this applied index.
  public boolean isStored(long index) {
    return index <= followedIndex;
  }

  /// Runs the action on the apply stage, once the latest applied index [#isStored].
  public void afterStored(long index, Runnable action) {
    if (isStored(index)) {
      action.run();
    } else {
      waiters.add(new Waiter(index, action));
    }
  }

  public boolean holdsWrites() {
    return heldWrites.bytes() > 0;
  }

  /// Drops the held writes, and the actions that wait for them. The caller must abandon those
  /// actions' work, and apply no entry before it has reloaded the state.
  public void discard() {
    waiters.clear();
    heldWrites.charge(0);
    applicableIndex = ALL_STORED;
    if (database != null && followedIndex != ALL_STORED) {
      followedIndex = ALL_STORED;
      try {
        database.discardHeldWrites();
      } finally {
        UserCodeGuard.clearInterrupt("the state machine's discardHeldWrites");
      }
    }
  }
}
