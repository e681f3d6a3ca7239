package io.bowline.raft.testkit.cluster.process;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DurableState;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.calls.StatePersistenceCoverage;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.checks.safety.StorageChecks;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.workload.ForeignCode;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Wraps a state machine that persists its own state, and checks what it recovers after a restart.
///
/// Such a state machine must store the node's bookkeeping records in the same transaction as the
/// commands. This wrapper adds a checkpoint record, hidden from the node, to each transaction. It
/// holds the index of the last command and a checksum of all other records, so after a restart it
/// shows which records and which state must be present.
class ObservedDurableStateMachine<C, R> extends ObservedSnapshotMachine<C, R>
    implements DurableState {
  private static final byte[] CHECKPOINT_KEY =
      "testkit.checkpoint".getBytes(StandardCharsets.US_ASCII);
  private static final int CHECKPOINT_BYTES = 3 * Long.BYTES;

  /// Stored in place of the last applied index from the start of a restore until the next batch,
  /// because the node does not rely on the state during that time.
  private static final long RESTORING = -1;

  private final ServiceRunContext<C, R> service;
  private final int slot;
  private final Replica<C, R> replica;
  private final DurableState state;

  /// The checksum of each record that the state machine should currently have stored, by key.
  /// Invariant: they add up to [#checksum].
  private final Map<byte[], Long> records = new TreeMap<>(Arrays::compare);

  private long checksum;
  private List<StateRecord> lastFound = List.of();
  private boolean opened;
  private boolean restoring;

  ObservedDurableStateMachine(
      Marks marks,
      LongConsumer firstApplied,
      ServiceRunContext<C, R> service,
      int slot,
      Replica<C, R> replica,
      DurableState state,
      ForeignCode foreign,
      @Nullable StorageChecks checks) {
    super(marks, firstApplied, service, slot, replica, state, foreign, checks);
    this.service = service;
    this.slot = slot;
    this.replica = replica;
    this.state = state;
  }

  @Override
  public void apply(CommittedBatch<C, R> batch) throws Exception {
    restoring = false;
    service.batchStarted(slot);
    super.apply(batch);
    service.batchFinished(slot);
  }

  @Override
  public void restore(InputStream from) throws Exception {
    service.restoreStarted(slot);
    super.restore(from);
  }

  /// Records that the node relies on the state again, although no batch has followed the restore.
  void onRestoreConfirmed() {
    restoring = false;
    service.restoreConfirmed(slot);
  }

  @Override
  public void store(List<StateRecord> changes) throws Exception {
    service.count(StatePersistenceCoverage.SERVICE_STORE);
    // A node stores records only around a restore, in order to replace those that it has just read.
    // The restore may have changed them.
    restoring = true;
    records.clear();
    checksum = 0;
    lastFound.forEach(this::track);
    state.store(recordsToStore(changes));
  }

  @Override
  public boolean isOutOfDiskSpace() {
    boolean isFull = state.isOutOfDiskSpace();
    service.simulation().marks().hitIf(isFull, SnapshotCoverage.DATABASE_FULL);
    return isFull;
  }

  @Override
  public void replaceDamagedDatabase() throws Exception {
    service.restoreStarted(slot);
    state.replaceDamagedDatabase();
  }

  @Override
  public boolean reopensAfterReadError() {
    return state.reopensAfterReadError();
  }

  @Override
  public boolean needsReopening(StorageException error) {
    return state.needsReopening(error);
  }

  /// The next [#stored] checks the reopened database like a restarted one.
  @Override
  public void reopenDatabase() throws Exception {
    queries.onRestore();
    state.reopenDatabase();
    service.simulation().marks().hit(SnapshotCoverage.DATABASE_REOPENED);
    records.clear();
    checksum = 0;
    opened = false;
    restored(0);
  }

  @Override
  public List<StateRecord> stored() throws Exception {
    List<StateRecord> found = new ArrayList<>();
    byte[] checkpoint = null;
    for (StateRecord record : state.stored()) {
      if (Arrays.equals(record.key(), CHECKPOINT_KEY)) {
        checkpoint = record.value();
      } else {
        found.add(record);
      }
    }
    lastFound = found;
    if (!opened && !service.isInRestore(slot) && (checkpoint != null || !found.isEmpty())) {
      verifyRecovery(found, checkpoint);
    }
    opened = true;
    return found;
  }

  private void verifyRecovery(List<StateRecord> found, byte @Nullable [] checkpoint) {
    service.count(StatePersistenceCoverage.SERVICE_RECOVERY);
    found.forEach(this::track);
    ByteBuffer in = ByteBuffer.wrap(checkpoint == null ? new byte[0] : checkpoint);
    if (in.remaining() != CHECKPOINT_BYTES || in.getLong() != checksum) {
      throw failure(
          "stored() does not return the records that were written."
              + " Apply every put and delete from records() and store(), in order");
    }
    long index = in.getLong();
    if (index == RESTORING) {
      return;
    }
    if (in.getLong() != service.stateHash(replica)) {
      throw failure(
          "its state does not match its records, which end at index "
              + index
              + ". Commit records() in the same transaction as the commands");
    }
    restored(index);
  }

  @Override
  List<StateRecord> recordsToStore(List<StateRecord> changes) {
    changes.forEach(this::track);
    ByteBuffer checkpoint = ByteBuffer.allocate(CHECKPOINT_BYTES).putLong(checksum);
    if (restoring) {
      checkpoint.putLong(RESTORING);
    } else {
      checkpoint.putLong(lastIndex()).putLong(service.stateHash(replica));
    }
    List<StateRecord> all = new ArrayList<>(changes);
    all.add(StateRecord.put(CHECKPOINT_KEY, checkpoint.array()));
    return all;
  }

  private void track(StateRecord record) {
    Long replaced = records.remove(record.key());
    if (replaced != null) {
      checksum -= replaced;
    }
    if (record.value() != null) {
      long hash =
          Prng.mix(Prng.mix(Arrays.hashCode(record.key())) + Arrays.hashCode(record.value()));
      records.put(record.key(), hash);
      checksum += hash;
    }
  }

  private SimulationFailure failure(String problem) {
    return FailureKind.SERVICE.mark(
        service
            .simulation()
            .failure("DURABLE_STATE", Names.id(slot) + " restarted, and " + problem));
  }
}
