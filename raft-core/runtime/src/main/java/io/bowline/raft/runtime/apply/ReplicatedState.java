package io.bowline.raft.runtime.apply;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.protocol.internal.TermRuns;
import io.bowline.raft.runtime.compare.ReplyHashes;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.request.CompletionBatch;
import io.bowline.raft.runtime.request.Proposal;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.runtime.state.CompatibilityLevels;
import io.bowline.raft.runtime.state.StateContext;
import io.bowline.raft.runtime.state.StateStore;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/// The state that is identical on all replicas at a given index: the user's state machine and the
/// session table. A [StateStore] saves and restores both together.
///
/// Owned by the apply stage, except where noted.
public final class ReplicatedState {
  private final GuardedEnvironment environment;
  private final Applier applier;
  private final CompatibilityLevels levels;
  private final IntConsumer sessionCount;
  private final StateStore store;
  private final ReplyHashes replyHashes = new ReplyHashes();
  private final StateHasher stateHasher;
  private SessionTable sessions;

  /// The replicated time of the last applied entry, minus the local time when it was applied.
  private volatile long timeOffset;

  public ReplicatedState(
      StateContext context, StateStore store, Membership initial, IntConsumer sessionCount) {
    this.environment = context.environment();
    this.applier = context.applier();
    this.levels = context.levels();
    this.sessionCount = sessionCount;
    this.store = store;
    this.stateHasher =
        new StateHasher(applier, environment, context.throttle(), context.progress(), store);
    this.sessions = store.initialSessions(initial.settings());
  }

  public StateStore store() {
    return store;
  }

  // ---- applying entries

  ApplyCursor cursor(
      EntryBatch batch, @Nullable Proposal @Nullable [] owners, CompletionBatch outcomes) {
    return new ApplyCursor(
        batch, owners, sessions, applier, outcomes, replyHashes, store.records());
  }

  /// Applies the whole batch, and propagates any exception from the state machine.
  void apply(ApplyCursor cursor) throws Exception {
    try {
      applier.apply(cursor);
      cursor.requireExhausted();
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's apply");
    }
  }

  /// Records that the batch has been fully applied.
  void onApplied(EntryBatch batch, boolean hasCommands, boolean raisesLevel) {
    setTime(batch.lastTime());
    replyHashes.onBatchApplied();
    stateHasher.onApplied(batch);
    store.onApplied(batch, hasCommands, raisesLevel);
  }

  SessionTable sessions() {
    return sessions;
  }

  /// Takes the time and the sessions of a restored or reopened state.
  void load(SnapshotMeta meta, SessionTable restored) {
    setTime(meta.replicatedTime());
    stateHasher.skipDayOf(meta.replicatedTime());
    sessions = restored;
    sessionCount.accept(sessions.size());
  }

  private void setTime(long replicatedTime) {
    timeOffset = replicatedTime - environment.nanoTime();
  }

  /// Estimates the current replicated time. Thread-safe.
  public long estimateTime() {
    return timeOffset + environment.nanoTime();
  }

  /// The hashes of the recent replies. Thread-safe.
  public ReplyHashes replyHashes() {
    return replyHashes;
  }

  /// Hashes the whole state, daily and on request. Thread-safe.
  public StateHasher stateHasher() {
    return stateHasher;
  }

  void publishMetrics(NodeMetrics metrics) {
    sessionCount.accept(sessions.size());
    metrics.setSessions(sessions.size(), sessions.hash());
  }

  // ---- starting and stopping

  /// Selects the initial state: the newest snapshot, or the state machine's own persisted state if
  /// that is more recent. Called once, before anything is applied.
  void initialize(Membership bootstrap) {
    SnapshotMeta persistedPrefix = store.persistedPrefix();
    if (persistedPrefix == null) {
      // Set the limits on client sessions now, because a node that joins an existing group did not
      // know them when it was constructed.
      sessions.settings(bootstrap.settings());
    }
    long time = persistedPrefix == null ? 0 : persistedPrefix.replicatedTime();
    setTime(time);
    stateHasher.skipDayOf(time);
    store.start(bootstrap, persistedPrefix);
  }

  /// Returns the log prefix known to be committed at startup, from the newest snapshot or the
  /// durable state machine, or null if there is none.
  ///
  /// @throws StorageException if that prefix or the bootstrap membership needs an unsupported
  ///   level, or if the log contradicts the newest snapshot
  public @Nullable SnapshotMeta committedAtStartup(RaftStorage storage) throws StorageException {
    SnapshotMeta newest = storage.snapshots().newest();
    if (newest != null) {
      requireLogReaches(newest.last(), storage.log());
    }
    SnapshotMeta persistedPrefix = store.persistedPrefix();
    boolean persistedIsNewer =
        persistedPrefix != null
            && (newest == null || persistedPrefix.last().index() > newest.last().index());
    SnapshotMeta latest = persistedIsNewer ? persistedPrefix : newest;
    Founding bootstrap = storage.identity().founding();
    if (latest != null) {
      levels.requireSupported(latest.membership());
      requireRecentLevel(latest, storage);
    } else if (bootstrap.isComplete() && bootstrap.record() != null) {
      levels.requireSupported(new MembershipAt(EntryId.ZERO, bootstrap.record()));
    }
    return latest;
  }

  /// Refuses a storage that did not finish an interrupted snapshot install (durability.md rule
  /// D-i). The core would take entries that the log lacks for committed, and never apply another
  /// one. A log that starts after the snapshot is legal, because a newer snapshot may be corrupt
  /// (durability.md rule P6).
  private static void requireLogReaches(EntryId snapshot, LogShape log) throws StorageException {
    TermRuns terms = new TermRuns(log.before());
    log.runs().forEach(run -> terms.append(run.term(), run.last()));
    if (!terms.holds(snapshot)) {
      String found =
          terms.lastIndex() < snapshot.index()
              ? "ends at " + terms.last()
              : "holds " + new EntryId(snapshot.index(), terms.termAt(snapshot.index()));
      throw new StorageException(
          "the newest snapshot ends at "
              + snapshot
              + " (index@term), but the log "
              + found
              + ". Fix the storage: StorageProvider.resume must discard such a log, and restart it after the snapshot");
    }
  }

  /// Stops a rollout of code that has dropped the stored state's level at its first host. A learner
  /// may start, because it will ask for a snapshot (protocol.md rule 44).
  private void requireRecentLevel(SnapshotMeta stored, RaftStorage storage)
      throws StorageException {
    GroupSettings settings = stored.membership().membership().settings();
    List<MembershipAt> logged = storage.log().memberships();
    MembershipAt newest = logged.isEmpty() ? stored.membership() : logged.getLast();
    if (levels.isTooOld(settings) && isVoter(newest.membership(), storage)) {
      throw new StorageException(
          levels.describeTooOld(settings, "the state stored at index " + stored.last().index())
              + levels.remedyForTooOld());
    }
  }

  /// Whether the replica in this storage votes. A predecessor with its node ID does not count.
  public static boolean isVoter(Membership membership, RaftStorage storage) {
    Identity identity = storage.identity();
    Member self = membership.member(new Peer(identity.node(), identity.incarnation()));
    return self != null && self.role().votes();
  }

  /// The settings of the last applied membership.
  GroupSettings settings() {
    return sessions.settings();
  }

  /// Thread-safe.
  void stop() {
    stateHasher.stop();
    store.stop();
  }

  /// Whether no view of the state is open, and no sync is pending. Thread-safe.
  boolean isIdle() {
    return store.isIdle() && stateHasher.isIdle();
  }

  /// Abandons any snapshot write, state hash, sync or scan, and runs the action once all end.
  public void abandonBackgroundWork(Runnable then) {
    store.abandonSnapshot(() -> stateHasher.abandon(() -> store.abandonSyncAndScan(then)));
  }
}
