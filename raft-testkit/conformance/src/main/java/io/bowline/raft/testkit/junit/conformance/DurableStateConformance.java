package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.ComparableState;
import io.bowline.raft.DurableState;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.SyncableState;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Conformance tests for a state machine that keeps its state in a database. Extend this class and
/// implement its three abstract methods.
///
/// The tests make the calls that a node would make. They vary the batches, throw inside them,
/// interrupt restores, and kill a child JVM in the middle of all these. Each resulting state is
/// compared with an uninterrupted run. [SyncableState] and [ComparableState] are tested if the
/// state machine implements them, and [held writes][SyncableState#holdWritesAfter] if it opts in.
///
/// A killed process keeps its writes in the page cache, so these tests cannot detect a missing
/// fsync.
///
/// The child JVM gets this JVM's class path but not its flags. It creates the subclass with its
/// constructor, which must have no parameters, and runs no JUnit callbacks.
///
/// @param <C> the command type
/// @param <R> the reply type; replies are compared with [Objects#deepEquals]
/// @param <M> the state machine type. If it is [AutoCloseable], each database is closed
public abstract class DurableStateConformance<C, R, M extends StateMachine<C, R> & DurableState> {
  /// Creates the test instance; JUnit calls this once per test.
  protected DurableStateConformance() {}

  /// Opens the database in the directory, or creates it if the directory is empty. Several
  /// databases are open at once, and must share nothing.
  protected abstract M open(Path directory) throws Exception;

  /// Returns 12 or more commands, which must be the same in every call and every JVM. A few dozen
  /// are enough. They should cover every table, depend on earlier commands, and keep creating,
  /// changing and deleting keys until the end of the list.
  protected abstract List<C> commands();

  /// Returns a hash of the whole state, with any held writes, but without Bowline's records.
  protected abstract long fingerprint(M state) throws Exception;

  /// Returns how long the child JVM may take to reach all its kill points; two minutes.
  protected Duration patience() {
    return Duration.ofMinutes(2);
  }

  @Test
  final void batchBoundariesChangeNeitherStateNorReplies(@TempDir Path root) throws Exception {
    DatabaseReference reference = DatabaseReference.record(this, root);
    for (int size : new int[] {2, 5, reference.end()}) {
      try (var database = new DatabaseDriver<>(this, root.resolve("batches-of-" + size))) {
        database.applyBatch(0); // A batch may have no commands.
        database.applyUntil(reference.end(), size);
        reference.verifyRunning(database, "in batches of " + size + " commands");
      }
    }
  }

  @Test
  final void failedBatchLeavesNothing(@TempDir Path root) throws Exception {
    DatabaseReference reference = DatabaseReference.record(this, root);
    Path directory = root.resolve("failed");
    try (var database = new DatabaseDriver<>(this, directory)) {
      database.applyUntil(reference.early(), 3);
      IntConsumer failing =
          step -> {
            if (step == reference.late()) {
              throw new IllegalStateException("the conformance test failed this batch");
            }
          };
      assertThrows(
          Exception.class,
          () -> database.applyBatch(reference.end(), failing),
          "apply must not swallow an exception from its batch");
    }
    reference.verifyRecovery(
        directory, at -> at >= 0 && at <= reference.early(), "after apply threw");
  }

  @Test
  final void snapshotIgnoresLaterCommands(@TempDir Path root) throws Exception {
    DatabaseReference reference = DatabaseReference.record(this, root);
    try (var source = new DatabaseDriver<>(this, root.resolve("source"));
        var target = new DatabaseDriver<>(this, root.resolve("target"))) {
      source.applyUntil(reference.early(), 3);
      byte[] snapshot;
      try (StateSnapshot view = source.state().snapshot()) {
        source.applyUntil(reference.end(), 3);
        snapshot = DatabaseDriver.bytesOf(view);
      }
      target.restore(new ByteArrayInputStream(snapshot), reference.early());
      reference.verifyRunning(target, "from a snapshot that was written after later commands");
    }
  }

  @Test
  final void restoreReplacesAUsedOrPartlyRestoredState(@TempDir Path root) throws Exception {
    DatabaseReference reference = DatabaseReference.record(this, root);
    byte[] snapshot = reference.snapshot();
    try (var database = new DatabaseDriver<>(this, root.resolve("used"))) {
      database.applyUntil(reference.end(), 3);
      database.restore(new ByteArrayInputStream(snapshot), reference.late());
      reference.verifyRunning(database, "after a restore over a later state");

      InputStream failing =
          DatabaseDriver.interrupted(
              snapshot,
              snapshot.length / 2,
              () -> {
                throw new IOException("the conformance test failed this read");
              });
      assertThrows(
          Exception.class,
          () -> database.restore(failing, reference.late()),
          "restore must not swallow an exception from its stream");
      database.restore(new ByteArrayInputStream(snapshot), reference.late());
      reference.verifyRunning(database, "after a restore that followed a failed one");
    }
  }

  @Test
  final void equalStatesHaveEqualCanonicalForms(@TempDir Path root) throws Exception {
    DatabaseReference reference = DatabaseReference.record(this, root);
    try (var applied = new DatabaseDriver<>(this, root.resolve("applied"));
        var restored = new DatabaseDriver<>(this, root.resolve("restored"))) {
      assumeTrue(applied.state() instanceof ComparableState, "the state is not a ComparableState");
      applied.applyUntil(reference.late(), 5);
      restored.applyUntil(reference.end(), 3);
      restored.restore(new ByteArrayInputStream(reference.snapshot()), reference.late());
      try (StateSnapshot first = ((ComparableState) applied.state()).canonicalForm();
          StateSnapshot second = ((ComparableState) restored.state()).canonicalForm()) {
        applied.applyUntil(reference.end(), 5);
        assertArrayEquals(
            DatabaseDriver.bytesOf(first),
            DatabaseDriver.bytesOf(second),
            "canonicalForm must not depend on later commands, records or earlier states");
      }
    }
  }

  @Test
  final void heldBatchesAreVisibleButWrittenOnlyAfterTheLog(@TempDir Path root) throws Exception {
    DatabaseReference reference = DatabaseReference.record(this, root);
    try (var database = new DatabaseDriver<>(this, root.resolve("holding"));
        var target = new DatabaseDriver<>(this, root.resolve("target"))) {
      SyncableState state = assumeHolding(database.state(), reference.early());
      database.applyUntil(reference.early(), 3);
      reference.verifyHolding(database, reference.early(), reference.early());
      database.applyUntil(reference.late(), 2);
      reference.verifyHolding(database, reference.early() + 1, reference.early());
      try (StateSnapshot view = state.snapshot()) {
        database.applyBatch(reference.end());
        reference.verifyHolding(database, reference.late(), reference.late());
        target.restore(new ByteArrayInputStream(DatabaseDriver.bytesOf(view)), reference.late());
      }
      reference.verifyRunning(target, "from a snapshot of held writes");
      // The last batch ends after its last command.
      reference.verifyHolding(database, reference.end(), reference.late());
      reference.verifyHolding(database, Long.MAX_VALUE, reference.end());
      reference.verifyRunning(database, "after all held batches were written");
    }
  }

  @Test
  final void discardedBatchesLeaveNothing(@TempDir Path root) throws Exception {
    DatabaseReference reference = DatabaseReference.record(this, root);
    try (var database = new DatabaseDriver<>(this, root.resolve("discarding"))) {
      SyncableState state = assumeHolding(database.state(), reference.early());
      database.applyUntil(reference.early(), 3);
      database.applyUntil(reference.late(), 2);
      state.discardHeldWrites();
      assertEquals(reference.early(), database.resume(), "discardHeldWrites must write nothing");
      reference.verifyRunning(database, "after discardHeldWrites");
    }
  }

  @Test
  final void syncFailsIfItWouldMissAHeldBatch(@TempDir Path root) throws Exception {
    try (var database = new DatabaseDriver<>(this, root.resolve("syncing"))) {
      SyncableState state = assumeHolding(database.state(), 0);
      database.applyBatch(1);
      Callable<Void> sync = state.beginSync();
      state.discardHeldWrites();
      assertThrows(
          Exception.class, sync::call, "a sync must fail if it misses a batch that was held");
    }
  }

  /// Makes the database hold the batches after the index, or skips the test if it cannot.
  private static SyncableState assumeHolding(DurableState state, long storedIndex)
      throws Exception {
    assumeTrue(
        state instanceof SyncableState syncable && DatabaseDriver.tryHold(syncable, storedIndex),
        "the state cannot hold writes");
    return (SyncableState) state;
  }

  @Test
  final void killedProcessRecoversAConsistentState(@TempDir Path root) throws Exception {
    DatabaseReference reference = DatabaseReference.record(this, root);
    DatabaseKillProcess.runAndKill(getClass(), root, reference.snapshot(), patience());
    for (DatabaseKillPoint point : DatabaseKillPoint.values()) {
      Path directory = root.resolve(point.name());
      if (Files.exists(directory)) {
        reference.verifyRecovery(
            directory, at -> point.allows(at, reference.end()), "after a kill at " + point);
      }
    }
  }
}
