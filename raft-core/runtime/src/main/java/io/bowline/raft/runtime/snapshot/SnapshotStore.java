package io.bowline.raft.runtime.snapshot;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotOutcome.NotTaken;
import io.bowline.raft.model.SnapshotOutcome.Reason;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.runtime.state.ApplyStage;
import io.bowline.raft.runtime.state.ReplicaCondition;
import io.bowline.raft.runtime.state.RestoreResult;
import io.bowline.raft.runtime.state.SnapshotPurpose;
import io.bowline.raft.runtime.state.StateContext;
import io.bowline.raft.runtime.state.StateStore;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Saves the state and the sessions as snapshots, and restores them when the log no longer reaches
/// back far enough (Raft paper, section 7). [StateStore] gives each method's thread.
public final class SnapshotStore implements StateStore {
  private final Applier.Snapshots machine;
  private final ReplicaCondition condition;
  private final SnapshotCreator creator;
  private final SnapshotRestorer restorer;
  private final long initialCompactedIndex;

  /// Set by whichever thread stops the node.
  private volatile boolean stopped;

  /// Creates the store for a node that [supports][#isSupported] snapshots.
  public SnapshotStore(StateContext context, SnapshotDatabase database) {
    SnapshotFiles files = context.storage().snapshots();
    this.machine = requireNonNull(context.applier().snapshots());
    this.condition = context.condition();
    this.creator = new SnapshotCreator(context, files, machine, database);
    this.restorer =
        new SnapshotRestorer(
            files,
            condition,
            context.environment(),
            context.throttle(),
            context.progress(),
            context.config().compression(),
            context.levels());
    this.initialCompactedIndex = context.storage().log().before().index();
  }

  /// Whether the state machine supports snapshots.
  public static boolean isSupported(StateContext context) {
    return context.applier().snapshots() != null;
  }

  public SnapshotCreator creator() {
    return creator;
  }

  public SnapshotRestorer restorer() {
    return restorer;
  }

  @Override
  public void start(Membership bootstrap, @Nullable SnapshotMeta persistedPrefix) {
    long index = persistedPrefix == null ? 0 : persistedPrefix.last().index();
    if (initialCompactedIndex > index
        || restorer.hasSnapshotAfter(index)
        || !condition.isContentValid()) {
      condition.onRestoreNeeded();
    }
    creator.start(bootstrap, /* isFirstState= */ persistedPrefix == null);
    if (persistedPrefix != null) {
      creator.onRestored(persistedPrefix);
    }
  }

  @Override
  public boolean canRestore() {
    return true;
  }

  @Override
  public RestoreResult restore(ApplyStage stage) {
    try {
      SnapshotRestorer.Restored restored =
          restorer.restore(index -> index > stage.lastApplied(), machine::restore);
      if (restored == null) {
        return stage.resumeFrom(null);
      }
      stage.load(restored.meta(), restored.sessions());
      condition.onContentRestored();
      creator.onRestored(restored.meta());
      return stage.resumeFrom(restored.meta());
    } catch (Exception | Error e) {
      return new RestoreResult.Halt(/* wasReopening= */ false, e, "");
    }
  }

  @Override
  public void onLost(long applied) {
    awaitSnapshot(restorer.hasSnapshotAfter(applied));
  }

  /// Waits for the leader's snapshot, unless it has arrived during the last attempt to restore.
  public void awaitSnapshot(boolean hasArrived) {
    if (hasArrived) {
      condition.onRestoreNeeded();
    }
    refuseRequestsIfLost();
  }

  @Override
  public void requestSnapshot(SnapshotPurpose purpose, Consumer<SnapshotOutcome> receiver) {
    creator.request(purpose, receiver);
    if (stopped) {
      creator.stop();
    }
    refuseRequestsIfLost();
  }

  private void refuseRequestsIfLost() {
    if (condition.isLost()) {
      creator.completeRequests(
          new NotTaken(
              Reason.STATE_LOST,
              "this node has no intact state and is waiting for a snapshot from the leader: "
                  + "use another member"));
    }
  }

  @Override
  public void onApplied(EntryBatch batch, boolean hasCommands, boolean raisesLevel) {
    creator.onApplied(batch);
    if (raisesLevel) {
      creator.onLevelRaised();
    }
  }

  @Override
  public boolean hasWork() {
    return creator.isRequested();
  }

  @Override
  public void betweenBatches(ApplyStage stage, SessionTable sessions) {
    creator.takeIfDue(sessions, stage::logReaches);
  }

  @Override
  public long logBytesAfter(long index) {
    return creator.logBytesAfter(index);
  }

  @Override
  public boolean isIdle() {
    return creator.isIdle();
  }

  @Override
  public void abandonSnapshot(Runnable then) {
    creator.abandonWrite(then);
  }

  @Override
  public void stop() {
    stopped = true;
    creator.stop();
  }
}
