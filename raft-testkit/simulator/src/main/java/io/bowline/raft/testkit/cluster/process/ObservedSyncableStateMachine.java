package io.bowline.raft.testkit.cluster.process;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.SyncableState;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.checks.safety.StorageChecks;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.workload.ForeignCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Wraps a state machine that can sync, and reports up to which index its database is durable.
///
/// A database may flush any write, so each one is checked against the durable log (durability.md
/// rule O5). The node must allow only the writes of stored entries, and the database must make
/// exactly those. Crashes alone would find a mistake too rarely.
final class ObservedSyncableStateMachine<C, R> extends ObservedDurableStateMachine<C, R>
    implements SyncableState {
  /// The key of the node's position record (docs/design/formats.md).
  private static final byte[] POSITION_KEY = {0};

  private static final int POSITION_INDEX_AT = 2;

  private final Simulation simulation;
  private final int slot;
  private final SyncableState state;
  private final ForeignCode userCode;
  private final @Nullable StorageChecks checks;
  private final boolean canRollBack;

  /// The index in the latest position record; 0 while that marks the state as invalid.
  private long position;

  /// The database must hold the batches that end after this index.
  private long holdIndex = Long.MAX_VALUE;

  /// Numbers the sync tasks and the restores, which must take effect in this order.
  private long lastBegun;

  private long lastRun;

  /// The latest task that belongs to a snapshot, for which the node also estimates the size.
  private long snapshotTask;

  ObservedSyncableStateMachine(
      Marks marks,
      LongConsumer firstApplied,
      ServiceRunContext<C, R> service,
      int slot,
      Replica<C, R> replica,
      SyncableState state,
      ForeignCode userCode,
      @Nullable StorageChecks checks) {
    super(marks, firstApplied, service, slot, replica, state, userCode, checks);
    this.simulation = service.simulation();
    this.slot = slot;
    this.state = state;
    this.userCode = userCode;
    this.checks = checks;
    this.canRollBack = service.recoversAfterCrash();
  }

  @Override
  public void apply(CommittedBatch<C, R> batch) throws Exception {
    // An interrupted batch would cost a state machine that cannot roll back its whole database, and
    // a group does not survive that on all members.
    userCode.setSuspended(!canRollBack);
    try {
      super.apply(batch);
    } finally {
      userCode.setSuspended(false);
    }
    checkWrites();
  }

  @Override
  public OptionalLong holdWritesAfter(long storedIndex) throws Exception {
    OptionalLong heldBytes =
        Objects.requireNonNullElse(state.holdWritesAfter(storedIndex), OptionalLong.empty());
    boolean wasHolding = position > holdIndex;
    holdIndex = storedIndex;
    if (checks != null) {
      checks.unstored().setAcceptsUnstored(heldBytes.isPresent());
    }
    if (wasHolding) {
      checkWrites();
    }
    return heldBytes;
  }

  @Override
  public void discardHeldWrites() {
    holdIndex = Long.MAX_VALUE;
    state.discardHeldWrites();
  }

  private void checkWrites() throws Exception {
    if (checks != null) {
      checks.unstored().requireStored(Math.min(position, holdIndex), "lets its database write");
    }
    if (position > holdIndex) {
      simulation.marks().hit(SnapshotCoverage.WRITES_HELD);
      long written = writtenPosition().orElse(0);
      if (written > holdIndex) {
        throw databaseFailure(
            "has written up to index "
                + written
                + " after holdWritesAfter("
                + holdIndex
                + "). Keep later batches on the heap, and out of stored()");
      }
    }
  }

  /// Returns the position without the held batches, or empty if the database is damaged.
  private OptionalLong writtenPosition() throws Exception {
    try {
      return OptionalLong.of(positionIn(state.stored(), 0));
    } catch (IOException | UncheckedIOException _) {
      return OptionalLong.empty(); // The node must find that out with its own calls.
    }
  }

  private SimulationFailure databaseFailure(String problem) {
    return FailureKind.SERVICE.mark(
        simulation.failure("DURABLE_STATE", "the database of " + Names.id(slot) + " " + problem));
  }

  @Override
  public List<StateRecord> stored() throws Exception {
    List<StateRecord> found = super.stored();
    position = positionIn(found, position);
    return found;
  }

  @Override
  List<StateRecord> recordsToStore(List<StateRecord> changes) {
    position = positionIn(changes, position);
    if (position > 0) {
      onRestoreConfirmed();
    }
    return super.recordsToStore(changes);
  }

  private static long positionIn(List<StateRecord> records, long ifAbsent) {
    long found = ifAbsent;
    for (StateRecord record : records) {
      byte[] value = record.value();
      if (value != null && Arrays.equals(record.key(), POSITION_KEY)) {
        found = ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN).getLong(POSITION_INDEX_AT);
      }
    }
    return found;
  }

  @Override
  public void store(List<StateRecord> changes) throws Exception {
    super.store(changes);
    onDurable(position);
  }

  private void onDurable(long index) {
    if (checks != null) {
      checks.syncedPosition().onDurable(index);
    }
  }

  @Override
  public void restore(InputStream from) throws Exception {
    lastRun = ++lastBegun;
    super.restore(from);
  }

  @Override
  public void reopenDatabase() throws Exception {
    lastRun = ++lastBegun;
    position = 0;
    super.reopenDatabase();
  }

  @Override
  public Callable<Void> beginSync() throws Exception {
    Callable<Void> task = state.beginSync();
    long index = position;
    boolean isHeld = index > holdIndex;
    long number = ++lastBegun;
    return () -> {
      if (number <= lastRun) {
        throw simulation.failure(
            "SYNCS_IN_ORDER", Names.id(slot) + " ran a sync task after a later one or a restore");
      }
      lastRun = number;
      if (isHeld) {
        requireWritten(index);
      }
      task.call();
      simulation.marks().hitIf(number > snapshotTask && index > 0, SnapshotCoverage.PERIODIC_SYNC);
      onDurable(index);
      return null;
    };
  }

  /// Checks that a sync covers the batches that were held when it began.
  private void requireWritten(long index) throws Exception {
    if (index > holdIndex) {
      throw simulation.failure(
          "LOG_FIRST",
          Names.id(slot)
              + " syncs up to index "
              + index
              + ", but its database holds the writes after "
              + holdIndex);
    }
    long written = writtenPosition().orElse(index);
    if (written < index) {
      throw databaseFailure(
          "is synced up to index "
              + index
              + ", but has written only up to "
              + written
              + ". Write each held batch as soon as holdWritesAfter allows it");
    }
    simulation.marks().hit(SnapshotCoverage.SYNC_WAITED_FOR_LOG);
  }

  @Override
  public long estimatedSnapshotBytes() {
    snapshotTask = lastBegun;
    return state.estimatedSnapshotBytes();
  }
}
