package io.bowline.raft.runtime.apply;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotOutcome.NotTaken;
import io.bowline.raft.model.SnapshotOutcome.Reason;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.request.CompletionBatch;
import io.bowline.raft.runtime.request.Proposal;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.InputStream;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The state that is identical on all replicas at a given index: the user's state machine and the
 * session table.
 *
 * <p>Both are snapshotted together, and restored when the log no longer reaches back far enough
 * (Raft paper, section 7). If the state machine or the storage does not support snapshots, the log
 * is never compacted.
 *
 * <p>Owned by the apply stage, except where noted.
 */
public final class ReplicatedState {
  /** The step that must finish before more entries can be applied. */
  private enum Need {
    NOTHING,
    /** Restore a local snapshot that is ahead of the applied index. */
    RESTORE,
    /**
     * Wait for a leader's snapshot, because no local snapshot connects to the log (durability P6).
     */
    WAIT
  }

  private final GuardedEnvironment environment;
  private final Applier applier;
  private final CompatibilityLevels levels;
  private final IntConsumer sessionCount;
  private final @Nullable SnapshotCreator job;
  private final @Nullable SnapshotRestorer restore;
  private final @Nullable DurableStateRecords stored;

  /** Whether a restore started but did not finish. No entry may be applied to a partial state. */
  private boolean torn;

  private final long logBegins;
  private SessionTable sessions;
  private volatile Need need = Need.NOTHING;
  private volatile boolean stopped;
  private boolean wasLost;

  /** {@code compact} runs after each snapshot, to compact the log. */
  public ReplicatedState(
      GuardedEnvironment environment,
      RaftStorage storage,
      Applier applier,
      RuntimeConfig config,
      Membership initial,
      CompatibilityLevels levels,
      SnapshotThrottle throttle,
      SnapshotProgress board,
      NodeMetrics metrics,
      IntConsumer sessionCount,
      Runnable compact)
      throws StorageException {
    this.environment = environment;
    this.applier = applier;
    this.levels = levels;
    this.sessionCount = sessionCount;
    Applier.Durable durable = applier.durable();
    this.stored = durable == null ? null : new DurableStateRecords(durable, storage, initial);
    this.sessions = stored == null ? new SessionTable(initial.settings()) : stored.sessions();
    this.logBegins = storage.log().before().index();
    SnapshotFiles files = storage.snapshots();
    Applier.Snapshots machine = applier.snapshots();
    Applier.Snapshots source = machine == null ? null : new Guarded(machine);
    this.torn = stored != null && stored.isTorn();
    if (files == null || source == null) {
      this.job = null;
      this.restore = null;
    } else {
      this.job =
          new SnapshotCreator(
              files, source, storage, environment, config, throttle, board, compact, metrics);
      this.restore =
          new SnapshotRestorer(
              files, source, environment, throttle, board, config.compression(), levels);
    }
  }

  /**
   * The apply stage's executor. Restores are slow, so they run on the {@code STATE} executor
   * instead.
   */
  Executor stage() {
    return turn ->
        environment
            .executor(
                need == Need.RESTORE ? NodeEnvironment.Stage.STATE : NodeEnvironment.Stage.APPLY)
            .execute(turn);
  }

  // ---- applying entries

  ApplyCursor cursor(
      EntryBatch batch, @Nullable Proposal @Nullable [] owners, CompletionBatch outcomes) {
    return new ApplyCursor(batch, owners, sessions, applier, outcomes, stored);
  }

  /** Applies the whole batch, and propagates any exception from the state machine. */
  void apply(ApplyCursor cursor) throws Exception {
    try {
      applier.apply(cursor);
      cursor.requireExhausted();
    } finally {
      UserCodeGuard.clean("the state machine's apply");
    }
  }

  /** Records that the batch has been fully applied. */
  void applied(EntryBatch batch) {
    if (job != null) {
      job.applied(batch);
    }
  }

  void measure(NodeMetrics metrics) {
    sessionCount.accept(sessions.size());
    metrics.setSessions(sessions.size(), sessions.hash());
  }

  // ---- restoring snapshots

  /** Whether the state machine and the storage support snapshots. Thread-safe. */
  public boolean canRestore() {
    return restore != null;
  }

  /**
   * Selects the initial state: the newest snapshot, or the state machine's own persisted state if
   * that is more recent. Called once, before anything is applied.
   */
  void begin(Membership founding) {
    SnapshotMeta held = held();
    if (held == null) {
      sessions.settings(founding.settings()); // a joining node learns them only now
    }
    long index = held == null ? 0 : held.last().index();
    if (restore != null && (logBegins > index || restore.isAhead(index) || torn)) {
      need = Need.RESTORE;
    }
    if (job != null) {
      job.begin();
    }
    if (held != null && job != null) {
      job.restored(held);
    }
  }

  /** The log prefix that a durable state machine covered at startup, or null. */
  @Nullable SnapshotMeta held() {
    return stored == null ? null : stored.held();
  }

  /**
   * Returns the log prefix known to be committed at startup, from the newest snapshot or the
   * durable state machine, or null if there is none.
   *
   * @throws StorageException if that prefix or the bootstrap membership needs an unsupported level
   */
  public @Nullable SnapshotMeta committed(RaftStorage storage) throws StorageException {
    SnapshotFiles snapshots = storage.snapshots();
    SnapshotMeta newest = snapshots == null ? null : snapshots.newest();
    SnapshotMeta held = held();
    boolean isMore =
        held != null && (newest == null || held.last().index() > newest.last().index());
    SnapshotMeta most = isMore ? held : newest;
    Founding founding = storage.identity().founding();
    if (most != null) {
      levels.require(most.membership());
    } else if (founding.isComplete() && founding.record() != null) {
      levels.require(new MembershipAt(EntryId.ZERO, founding.record()));
    }
    return most;
  }

  /** The settings of the last applied membership. */
  GroupSettings settings() {
    return sessions.settings();
  }

  boolean isTorn() {
    return torn;
  }

  /** Wraps the snapshot operations to mark the state as incomplete when a restore starts. */
  private final class Guarded implements Applier.Snapshots {
    private final Applier.Snapshots machine;

    Guarded(Applier.Snapshots machine) {
      this.machine = machine;
    }

    @Override
    public Applier.Captured capture() throws Exception {
      return machine.capture();
    }

    @Override
    public void restore(InputStream state) throws Exception {
      torn = true;
      if (stored != null) {
        stored.restores();
      }
      machine.restore(state);
    }
  }

  /** Whether a snapshot must be restored before applying continues. Thread-safe. */
  boolean mustRestore() {
    return need == Need.RESTORE;
  }

  /** Whether only a leader's snapshot can restore the state. Thread-safe. */
  boolean isLost() {
    return need == Need.WAIT;
  }

  /**
   * Requests a restore because the log lacks the next entry. Returns false if snapshots are
   * unsupported.
   */
  boolean lacksEntries() {
    if (restore != null) {
      need = Need.RESTORE;
    }
    return mustRestore();
  }

  /**
   * Handles a leader's snapshot, and returns whether the apply stage was waiting for it.
   * Thread-safe.
   */
  boolean came() {
    boolean waited = isLost();
    if (waited) {
      need = Need.RESTORE;
    }
    return waited;
  }

  /**
   * Restores the newest intact snapshot beyond {@code applied}.
   *
   * @return its metadata, or null if there is no such snapshot
   * @throws Exception if the state machine or the storage fails
   */
  @Nullable SnapshotMeta restore(long applied) throws Exception {
    SnapshotRestorer.Restored restored = restore == null ? null : restore.restore(applied);
    if (restored == null) {
      return null;
    }
    sessions = restored.sessions();
    sessionCount.accept(sessions.size());
    if (stored != null) {
      stored.restored(restored.meta(), sessions);
    }
    torn = false;
    if (job != null) {
      job.restored(restored.meta());
    }
    return restored.meta();
  }

  /**
   * Ends a restore attempt. If the state is lost, applying waits for a leader's snapshot.
   *
   * @return whether {@code isLost} differs from the previous attempt
   */
  boolean restored(long applied, boolean isLost) {
    boolean isNews = isLost != wasLost;
    wasLost = isLost;
    need = isLost ? Need.WAIT : Need.NOTHING;
    if (isLost && restore != null && restore.isAhead(applied)) {
      need = Need.RESTORE; // a leader's snapshot arrived during the attempt
    }
    return isNews;
  }

  /** The index just before the first log entry at startup. */
  long logBegins() {
    return logBegins;
  }

  // ---- taking snapshots

  /** Requests a snapshot. The caller must then wake the apply stage. Thread-safe. */
  void ask(Consumer<SnapshotOutcome> receiver) {
    if (job == null) {
      receiver.accept(
          new NotTaken(
              Reason.NOT_SUPPORTED, "the state machine or the storage does not support snapshots"));
      return;
    }
    job.ask(receiver);
    if (stopped) {
      job.stop();
    }
  }

  /** Whether a snapshot request is pending. Thread-safe. */
  boolean isAsked() {
    return job != null && job.isAsked();
  }

  /** Takes a snapshot if one is due or requested. Called between batches. */
  void takeIfDue() {
    if (job != null) {
      job.takeIfDue(sessions);
    }
  }

  /** The bytes of entries applied after the snapshot at this index. Thread-safe. */
  public long logBytesBehind(long index) {
    return job == null ? 0 : job.logBytesBehind(index);
  }

  /** Fails pending and future snapshot requests. Thread-safe. */
  void stop() {
    stopped = true;
    if (job != null) {
      job.stop();
    }
  }

  /** Whether no snapshot is being written. Thread-safe. */
  boolean isStill() {
    return job == null || job.isStill();
  }
}
