package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.SyncableState;
import java.util.concurrent.Callable;
import java.util.function.IntConsumer;

/// The moments at which a database's process is killed, and the positions that it may recover.
enum DatabaseKillPoint {
  MIDDLE_OF_BATCH,
  END_OF_COMMANDS,
  MIDDLE_OF_RECORDS,
  END_OF_BATCH,
  END_OF_SYNC,
  SYNC_BETWEEN_HELD_BATCHES,
  END_OF_STORE,
  START_OF_RESTORE,
  MIDDLE_OF_RESTORE,
  LAST_BYTE_OF_RESTORE,
  END_OF_RESTORE,
  BATCH_AFTER_RESTORE,
  SYNC_AFTER_RESTORE,

  /// The database keeps working until the kill, which can thus strike inside its own code.
  RANDOM_MOMENT;

  boolean needsSync() {
    return this == END_OF_SYNC || this == SYNC_BETWEEN_HELD_BATCHES || this == SYNC_AFTER_RESTORE;
  }

  /// Drives a new database to this point.
  ///
  /// @param reached reports that the process may be killed
  /// @param halt reports the same, and never returns
  void drive(DatabaseDriver<?, ?, ?> database, byte[] snapshot, Runnable reached, Runnable halt)
      throws Exception {
    int end = database.end();
    int late = DatabaseDriver.late(end);
    database.applyUntil(DatabaseDriver.early(end), 3);
    switch (this) {
      case MIDDLE_OF_BATCH -> database.applyBatch(end, haltAt(late, halt));
      case END_OF_COMMANDS ->
          database.applyBatch(end, haltAt(DatabaseDriver.RECORDS_REQUESTED, halt));
      case MIDDLE_OF_RECORDS ->
          database.applyBatch(end, haltAt(DatabaseDriver.LAST_RECORD_READ, halt));
      case END_OF_BATCH -> database.applyBatch(end);
      case END_OF_SYNC -> {
        database.applyBatch(late);
        Callable<Void> sync = ((SyncableState) database.state()).beginSync();
        database.applyBatch(late + 1);
        sync.call();
        database.applyBatch(end);
      }
      case SYNC_BETWEEN_HELD_BATCHES -> {
        SyncableState state = (SyncableState) database.state();
        boolean canHold = DatabaseDriver.tryHold(state, database.position());
        database.applyBatch(late);
        Callable<Void> sync = state.beginSync();
        if (canHold) {
          database.applyBatch(end);
          state.holdWritesAfter(late);
        }
        sync.call();
      }
      case END_OF_STORE -> database.markIncomplete();
      case START_OF_RESTORE -> restoreUntil(0, database, snapshot, halt);
      case MIDDLE_OF_RESTORE -> restoreUntil(snapshot.length / 2, database, snapshot, halt);
      case LAST_BYTE_OF_RESTORE -> restoreUntil(snapshot.length - 1, database, snapshot, halt);
      case END_OF_RESTORE -> restoreUntil(snapshot.length, database, snapshot, () -> {});
      case BATCH_AFTER_RESTORE -> {
        restoreUntil(snapshot.length, database, snapshot, () -> {});
        database.applyBatch(late + 1);
      }
      case SYNC_AFTER_RESTORE -> {
        restoreUntil(snapshot.length, database, snapshot, () -> {});
        database.syncAndConfirm();
      }
      case RANDOM_MOMENT -> {
        while (true) {
          restoreUntil(snapshot.length, database, snapshot, () -> {});
          database.applyUntil(end, 1);
          if (database.state() instanceof SyncableState state) {
            state.beginSync().call();
          }
          reached.run();
        }
      }
    }
    halt.run();
  }

  private static IntConsumer haltAt(int wanted, Runnable halt) {
    return step -> {
      if (step == wanted) {
        halt.run();
      }
    };
  }

  /// Restores over the final state, so that anything left of that state is noticed.
  private static void restoreUntil(
      int offset, DatabaseDriver<?, ?, ?> database, byte[] snapshot, Runnable atOffset)
      throws Exception {
    database.applyUntil(database.end(), 3);
    database.restore(
        DatabaseDriver.interrupted(snapshot, Math.max(0, offset), atOffset::run),
        DatabaseDriver.late(database.end()));
  }

  /// Whether a database may recover the position, if it was not killed inside a restore.
  boolean allows(int position, int end) {
    int late = DatabaseDriver.late(end);
    boolean incomplete = position == DatabaseDriver.INCOMPLETE;
    return switch (this) {
      case MIDDLE_OF_BATCH, END_OF_COMMANDS, MIDDLE_OF_RECORDS ->
          position >= 0 && position <= DatabaseDriver.early(end);
      case END_OF_BATCH -> position >= 0;
      case END_OF_SYNC -> position >= late;
      case END_OF_STORE,
          START_OF_RESTORE,
          MIDDLE_OF_RESTORE,
          LAST_BYTE_OF_RESTORE,
          END_OF_RESTORE ->
          incomplete;
      case BATCH_AFTER_RESTORE, RANDOM_MOMENT -> incomplete || position >= late;
      case SYNC_BETWEEN_HELD_BATCHES, SYNC_AFTER_RESTORE -> position == late;
    };
  }
}
