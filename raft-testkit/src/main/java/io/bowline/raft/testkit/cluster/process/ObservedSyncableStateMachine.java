package io.bowline.raft.testkit.cluster.process;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.SyncableState;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.service.ForeignCode;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.simulation.Marks;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.LongConsumer;

/** Wraps a state machine that can sync, and reports up to which index its database is durable. */
final class ObservedSyncableStateMachine<C, R> extends ObservedDurableStateMachine<C, R>
    implements SyncableState {
  /** The key of the node's position record (docs/design/formats.md). */
  private static final byte[] POSITION_KEY = {0};

  private static final int POSITION_INDEX_AT = 2;

  private final Simulation simulation;
  private final int slot;
  private final SyncableState state;
  private final ForeignCode userCode;
  private final LongConsumer onDurable;
  private final boolean canRollBack;

  /** The index in the latest position record; 0 while that marks the state as invalid. */
  private long position;

  /** Numbers the sync tasks and the restores, which must take effect in this order. */
  private long lastBegun;

  private long lastRun;

  /** The latest task that belongs to a snapshot, for which the node also estimates the size. */
  private long snapshotTask;

  ObservedSyncableStateMachine(
      Marks marks,
      LongConsumer firstApplied,
      ServiceRunContext<C, R> service,
      int slot,
      Replica<C, R> replica,
      SyncableState state,
      ForeignCode userCode,
      LongConsumer onDurable) {
    super(marks, firstApplied, service, slot, replica, state, userCode);
    this.simulation = service.simulation();
    this.slot = slot;
    this.state = state;
    this.userCode = userCode;
    this.onDurable = onDurable;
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
  }

  @Override
  public List<StateRecord> stored() throws Exception {
    List<StateRecord> found = super.stored();
    trackPosition(found);
    return found;
  }

  @Override
  List<StateRecord> recordsToStore(List<StateRecord> changes) {
    trackPosition(changes);
    if (position > 0) {
      onRestoreConfirmed();
    }
    return super.recordsToStore(changes);
  }

  private void trackPosition(List<StateRecord> records) {
    for (StateRecord record : records) {
      byte[] value = record.value();
      if (value != null && Arrays.equals(record.key(), POSITION_KEY)) {
        position = ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN).getLong(POSITION_INDEX_AT);
      }
    }
  }

  @Override
  public void store(List<StateRecord> changes) throws Exception {
    super.store(changes);
    onDurable.accept(position);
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
    long number = ++lastBegun;
    return () -> {
      if (number <= lastRun) {
        throw simulation.failure(
            "SYNCS_IN_ORDER", Names.id(slot) + " ran a sync task after a later one or a restore");
      }
      lastRun = number;
      task.call();
      simulation.marks().hitIf(number > snapshotTask && index > 0, SnapshotCoverage.PERIODIC_SYNC);
      onDurable.accept(index);
      return null;
    };
  }

  @Override
  public long estimatedSnapshotBytes() {
    snapshotTask = lastBegun;
    return state.estimatedSnapshotBytes();
  }
}
