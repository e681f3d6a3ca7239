package io.bowline.raft.testkit.cluster.process;

import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.calls.StatePersistenceCoverage;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.checks.safety.StorageChecks;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.workload.ForeignCode;
import io.bowline.raft.testkit.workload.SyntheticService;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Wraps a state machine that supports snapshots, so that the simulator can check it. Each snapshot
/// is prefixed with its index and a hash of the state, which the restored state must match.
class ObservedSnapshotMachine<C, R> extends ObservedStateMachine<C, R> implements Snapshottable {
  private final ServiceRunContext<C, R> service;
  private final int slot;
  private final Replica<C, R> replica;
  private final Snapshottable state;
  private final ForeignCode userCode;
  private final Marks marks;
  private final @Nullable StorageChecks checks;
  private int openViews;

  ObservedSnapshotMachine(
      Marks marks,
      LongConsumer firstApplied,
      ServiceRunContext<C, R> service,
      int slot,
      Replica<C, R> replica,
      Snapshottable state,
      ForeignCode userCode,
      @Nullable StorageChecks checks) {
    super(firstApplied, service, slot, replica, userCode);
    this.service = service;
    this.slot = slot;
    this.replica = replica;
    this.state = state;
    this.userCode = userCode;
    this.marks = marks;
    this.checks = checks;
  }

  @Override
  public StateSnapshot snapshot() throws Exception {
    userCode.called(Seam.SNAPSHOT);
    service.count(StatePersistenceCoverage.SERVICE_SNAPSHOT);
    StateSnapshot view =
        new HashedSnapshot(state.snapshot(), lastIndex(), service.stateHash(replica));
    openViews++;
    return view;
  }

  @Override
  public void restore(InputStream from) throws Exception {
    if (openViews > 0) {
      throw service
          .simulation()
          .failure("SNAPSHOT_IS_STATE", Names.id(slot) + " began a restore under an open snapshot");
    }
    queries.onRestore();
    // Treat the restore like apply(): an injected exception is expected to halt the node.
    userCode.appliesFrom();
    try {
      userCode.called(Seam.RESTORE);
      DataInputStream in = new DataInputStream(from);
      long index = in.readLong();
      long hash = in.readLong();
      service.count(StatePersistenceCoverage.SERVICE_RESTORE);
      state.restore(in);
      marks.hit(SnapshotCoverage.STATE_RESTORED);
      marks.hitIf(lastIndex() > 0, SnapshotCoverage.STATE_REPLACED);
      restored(index);
      // Compare with the state hash recorded for this index only for a synthetic service.
      // That hash was taken when the state machine called reply(), and a user's state
      // machine may still change its state after that call.
      if (service.application() instanceof SyntheticService) {
        service.referenceLog().restored(slot, index, service.stateHash(replica));
      }
      if (service.stateHash(replica) != hash) {
        throw FailureKind.SERVICE.mark(
            service
                .simulation()
                .failure(
                    "SNAPSHOT_IS_STATE",
                    "n"
                        + (slot + 1)
                        + " restored a state that differs from the snapshot at index "
                        + index));
      }
    } finally {
      userCode.appliesNoMore();
    }
  }

  /// A snapshot with the index and state hash at which it was taken.
  private final class HashedSnapshot implements StateSnapshot {
    private final StateSnapshot snapshot;
    private final long index;
    private final long hash;

    private final boolean awaitsLog =
        checks != null && !checks.unstored().isStored(checks.hints().applied());

    HashedSnapshot(StateSnapshot snapshot, long index, long hash) {
      this.snapshot = snapshot;
      this.index = index;
      this.hash = hash;
    }

    @Override
    public boolean isIsolated() {
      return snapshot.isIsolated();
    }

    @Override
    public void writeTo(OutputStream to) throws Exception {
      marks.hitIf(awaitsLog, SnapshotCoverage.SNAPSHOT_WAITED_FOR_LOG);
      userCode.called(Seam.WRITE_SNAPSHOT);
      DataOutputStream out = new DataOutputStream(to);
      out.writeLong(index);
      out.writeLong(hash);
      snapshot.writeTo(out);
      marks.hit(SnapshotCoverage.SNAPSHOT_TAKEN);
    }

    @Override
    public void close() throws IOException {
      openViews--;
      snapshot.close();
    }
  }
}
