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
 * The state that all replicas have alike at one index: the embedder's state machine and the table
 * of sessions. Snapshots are taken of both now and then, and both are restored when the log does
 * not have all that they came from (§7). A machine or a storage without snapshots has none of that,
 * and its log never ends. Confined to the apply stage where nothing else is said.
 */
public final class ReplicatedState {
  /** The work of the apply stage before anything is applied. */
  private enum Need {
    NOTHING,
    /** A snapshot holds more than is applied. */
    RESTORE,
    /** None does, and the log does not begin early enough: a leader's must come (durability P6). */
    WAIT
  }

  private final GuardedEnvironment environment;
  private final Applier applier;
  private final CompatibilityLevels levels;
  private final IntConsumer sessionCount;
  private final @Nullable SnapshotCreator job;
  private final @Nullable SnapshotRestorer restore;
  private final @Nullable DurableStateRecords stored;

  /** A restore was broken off: no entry may be applied to what it left. */
  private boolean torn;

  private final long logBegins;
  private SessionTable sessions;
  private volatile Need need = Need.NOTHING;
  private volatile boolean stopped;
  private boolean wasLost;

  /** {@code compact} runs when a snapshot was taken: the log may be needed less. */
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

  /** Runs the turns of the apply stage. A restore takes its time: that turn is of another stage. */
  Executor stage() {
    return turn ->
        environment
            .executor(
                need == Need.RESTORE ? NodeEnvironment.Stage.STATE : NodeEnvironment.Stage.APPLY)
            .execute(turn);
  }

  // ---- applied

  ApplyCursor cursor(
      EntryBatch batch, @Nullable Proposal @Nullable [] owners, CompletionBatch outcomes) {
    return new ApplyCursor(batch, owners, sessions, applier, outcomes, stored);
  }

  /** Applies all of it; what the state machine throws, every replica meets at the same index. */
  void apply(ApplyCursor cursor) throws Exception {
    try {
      applier.apply(cursor);
      cursor.requireExhausted();
    } finally {
      UserCodeGuard.clean("the state machine's apply");
    }
  }

  /** All of that batch has had its effect. */
  void applied(EntryBatch batch) {
    if (job != null) {
      job.applied(batch);
    }
  }

  void measure(NodeMetrics metrics) {
    sessionCount.accept(sessions.size());
    metrics.setSessions(sessions.size(), sessions.hash());
  }

  // ---- restored

  /** Whether a snapshot of a leader's is of any use here. Any thread. */
  public boolean canRestore() {
    return restore != null;
  }

  /**
   * Once, before anything is applied: the state begins with the newest snapshot, or with what the
   * machine holds if that is more.
   */
  void begin(Membership founding) {
    SnapshotMeta held = held();
    if (held == null) {
      sessions.settings(founding.settings()); // a node that joins has not known them before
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

  /** The part of the log whose effect the machine had before it was opened; null for none. */
  @Nullable SnapshotMeta held() {
    return stored == null ? null : stored.held();
  }

  /**
   * What is known to be committed at the start: a snapshot stands for it, or the machine's own
   * state; null if neither does.
   *
   * @throws StorageException if that, or the founding, is of a level that this node has not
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

  /** Those of the last membership that was applied. */
  GroupSettings settings() {
    return sessions.settings();
  }

  boolean isTorn() {
    return torn;
  }

  /** The machine's snapshots; remembers that a restore has begun. */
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

  /** Any thread. */
  boolean mustRestore() {
    return need == Need.RESTORE;
  }

  /** Any thread. */
  boolean isLost() {
    return need == Need.WAIT;
  }

  /** The log does not have the next entry; false if no snapshot can stand for it. */
  boolean lacksEntries() {
    if (restore != null) {
      need = Need.RESTORE;
    }
    return mustRestore();
  }

  /** A leader's snapshot is here; whether somebody has waited for it. Any thread. */
  boolean came() {
    boolean waited = isLost();
    if (waited) {
      need = Need.RESTORE;
    }
    return waited;
  }

  /**
   * What the state is now; null if no whole snapshot holds more than is applied.
   *
   * @throws Exception what the state machine threw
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
   * What could be restored up to that index is; what is lacking then only a leader has.
   *
   * @return whether that is news
   */
  boolean restored(long applied, boolean isLost) {
    boolean isNews = isLost != wasLost;
    wasLost = isLost;
    need = isLost ? Need.WAIT : Need.NOTHING;
    if (isLost && restore != null && restore.isAhead(applied)) {
      need = Need.RESTORE; // a leader's came while nobody waited for it
    }
    return isNews;
  }

  /** The index behind which the log began when it was opened. */
  long logBegins() {
    return logBegins;
  }

  // ---- taken

  /** Has one taken soon; the apply stage is to be woken. Any thread. */
  void ask(Consumer<SnapshotOutcome> receiver) {
    if (job == null) {
      receiver.accept(
          new NotTaken(Reason.NOT_SUPPORTED, "the state machine or its storage has no snapshots"));
      return;
    }
    job.ask(receiver);
    if (stopped) {
      job.stop();
    }
  }

  /** Any thread. */
  boolean isAsked() {
    return job != null && job.isAsked();
  }

  /** Between two batches: takes a snapshot if it is time for one, or somebody has asked. */
  void takeIfDue() {
    if (job != null) {
      job.takeIfDue(sessions);
    }
  }

  /** How much log there is behind a snapshot of that index. Any thread. */
  public long logBytesBehind(long index) {
    return job == null ? 0 : job.logBytesBehind(index);
  }

  /** The node ends: no snapshot is begun any more. Any thread. */
  void stop() {
    stopped = true;
    if (job != null) {
      job.stop();
    }
  }

  /** Whether nothing writes a snapshot. Any thread. */
  boolean isStill() {
    return job == null || job.isStill();
  }
}
