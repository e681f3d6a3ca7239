package io.bowline.raft.runtime.snapshot;

import static io.bowline.raft.runtime.snapshot.SnapshotPolicy.METADATA_FEATURE_LEVEL;
import static java.util.Objects.requireNonNull;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotOutcome.NotTaken;
import io.bowline.raft.model.SnapshotOutcome.Reason;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.exec.WakeupTimer;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.runtime.snapshot.SnapshotDatabase.SyncFailure;
import io.bowline.raft.runtime.snapshot.SnapshotPolicy.Plan;
import io.bowline.raft.runtime.snapshot.SnapshotPublisher.Capture;
import io.bowline.raft.runtime.snapshot.SnapshotPublisher.Contents;
import io.bowline.raft.runtime.snapshot.SnapshotPublisher.Job;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.runtime.state.SnapshotPurpose;
import io.bowline.raft.runtime.state.StateContext;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Takes snapshots (Raft paper, section 7). Two are retained, and the log is compacted up to the
/// older one.
///
/// Owned by the apply stage. When a snapshot is requested, or the [SnapshotPolicy] says that one is
/// due, this class captures the state and sessions between batches. The [SnapshotPublisher] then
/// writes them, one snapshot at a time. An isolated view may hold resources of the user's database,
/// so a restore or a close first calls [#abandonWrite].
///
/// A state machine that can sync does so before every snapshot. If its group also uses metadata
/// snapshots, the state is written only on request, and that file is deleted once the log no longer
/// reaches it, or after [SnapshotPolicy#FULL_SNAPSHOT_LIFETIME_NANOS]. Every compacted entry is
/// thus in a full snapshot or in the durable database (durability.md rule F8).
///
/// A full disk or a quiet group applies nothing. A timer therefore ticks while a snapshot has
/// failed or is postponed, or a full one could be deleted (durability.md rule F10).
public final class SnapshotCreator {
  /// Limits the requests that accumulate while the state machine is stuck.
  static final int MAX_REQUESTS = 256;

  /// Measuring the log's padding walks its index, so it is done once for this many entries.
  private static final int PADDING_PERIOD_ENTRIES = 64;

  private record Request(SnapshotPurpose purpose, Consumer<SnapshotOutcome> receiver) {}

  private final SnapshotFiles files;
  private final Applier.Snapshots source;
  private final SnapshotDatabase database;
  private final boolean canSync;
  private final RaftStorage storage;
  private final GuardedEnvironment environment;
  private final GuardedLogger log;
  private final RandomGenerator random;
  private final SnapshotPolicy policy;
  private final SnapshotPublisher publisher;
  private final RuntimeConfig config;
  private final RaiseSnapshotTimer raiseTimer;
  private final WakeupTimer ticker;

  /// Finds the end of a copy's grace period, so that a full disk need not wait for a tick.
  private final WakeupTimer graceTimer;

  private final Runnable wake;

  /// Any thread may add a request, or refuse the waiting ones.
  private final Queue<Request> requests = new LinkedBlockingQueue<>(MAX_REQUESTS);

  /// The latest job, until the apply stage has passed its result to the policy.
  private volatile @Nullable Job job;

  // Confined to the apply stage.
  private @Nullable MembershipAt membership;
  private EntryId last = EntryId.ZERO;
  private long lastTime;
  private boolean hasAdvisedRaise;

  /// The index up to which the policy knows the log's padding.
  private long measuredIndex;

  /// The bytes of the applied entries after [#measuredIndex], without padding.
  private long unmeasuredBytes;

  SnapshotCreator(
      StateContext context,
      SnapshotFiles files,
      Applier.Snapshots source,
      SnapshotDatabase database) {
    this.files = files;
    this.source = source;
    this.database = database;
    this.canSync = context.applier().syncable() != null;
    this.storage = context.storage();
    this.environment = context.environment();
    this.log = logger(environment);
    this.random = environment.random("snapshots");
    this.publisher = new SnapshotPublisher(context, files, database);
    this.config = context.config();
    this.wake = context.wake();
    this.ticker = new WakeupTimer(environment, SnapshotPolicy.TICK_NANOS, wake);
    this.graceTimer = new WakeupTimer(environment, SnapshotPolicy.OPEN_GRACE_NANOS / 5, wake);
    this.raiseTimer =
        new RaiseSnapshotTimer(
            files,
            environment,
            config.snapshotBytesPerSecond(),
            receiver -> {
              request(SnapshotPurpose.COMPACTION, receiver);
              wake.run();
            });
    this.policy =
        new SnapshotPolicy(
            config.snapshotLogBytes(), random, files.newestBytes(), environment.nanoTime());
    if (canSync) {
      context.progress().setDatabaseBytes(0);
    }
  }

  /// Returns the logger for everything about taking snapshots.
  public static GuardedLogger logger(GuardedEnvironment environment) {
    return GuardedLogger.of(SnapshotCreator.class).withContext(environment.guard().logContext());
  }

  public SnapshotPolicy policy() {
    return policy;
  }

  public SnapshotPublisher publisher() {
    return publisher;
  }

  /// Starts to report the newest snapshot in the status and the metrics.
  ///
  /// @param isFirstState false if [#onRestored] follows with a later state than the bootstrap
  void start(Membership bootstrap, boolean isFirstState) {
    files.watch(() -> {
      publisher.reportNewest();
      watchFullSnapshots();
    });
    publisher.reportNewest();
    if (isFirstState && files.keptFull().isEmpty()) {
      // The replay may meet no membership entry. A metadata snapshot proves level 3.
      hasAdvisedRaise = !files.kept().isEmpty();
      onMembershipApplied(bootstrap);
    }
  }

  // ---- following the applied state

  /// Continues from a state that was restored or that a durable state machine had kept.
  public void onRestored(SnapshotMeta meta) {
    collectResult();
    membership = meta.membership();
    last = meta.last();
    lastTime = meta.replicatedTime();
    measuredIndex = last.index();
    unmeasuredBytes = 0;
    database.onRestored();
    onMembershipApplied(meta.membership().membership());
    List<EntryId> older = files.kept().stream().filter(at -> at.index() <= last.index()).toList();
    older.forEach(at -> policy.onSnapshotFound(at.index(), logBytesUpToLast(at.index())));
    long base = older.isEmpty() ? 0 : older.getFirst().index();
    // A custom storage need not estimate sizes.
    boolean isUnknown = base < last.index() && storage.bytesFrom(base + 1) == 0;
    policy.onRestored(
        base,
        older.isEmpty() ? 0 : files.bytesOf(older.getFirst()),
        isUnknown ? -1 : logBytesUpToLast(base));
    long oldest = older.size() < 2 ? 0 : older.getLast().index();
    if (policy.usesMetadata()
        && logBytesUpToLast(0) - logBytesUpToLast(oldest) > config.snapshotLogBytes()) {
      // An earlier process retained this log as the leader. On a full disk, nothing else frees it.
      request(SnapshotPurpose.COMPACTION, _ -> {});
    }
  }

  /// Estimates the size of the entries after `index`, up to the last applied one.
  private long logBytesUpToLast(long index) {
    return Math.max(0, storage.bytesFrom(index + 1) - storage.bytesFrom(last.index() + 1));
  }

  /// Remembers the batch's last entry, and counts its bytes towards the next snapshot.
  void onApplied(EntryBatch batch) {
    collectResult();
    last = batch.last();
    lastTime = batch.lastTime();
    policy.onApplied(batch.byteLength() + measurePadding(batch));
    List<MembershipAt> changes = batch.memberships();
    if (!changes.isEmpty()) {
      MembershipAt newest = changes.getLast();
      membership = newest;
      onMembershipApplied(newest.membership());
    }
    if (policy.usesMetadata() && database.mayBeTemporary()) { // the replay has revealed a loss
      useFullSnapshots();
    }
  }

  /// Returns the padding that the policy has not counted yet, or 0 between two measurements. A
  /// small write takes a whole block of the log, so the entries alone can be a fraction of its
  /// size.
  private long measurePadding(EntryBatch batch) {
    unmeasuredBytes += batch.byteLength();
    if (last.index() - measuredIndex < PADDING_PERIOD_ENTRIES) {
      return 0;
    }
    long padding = Math.max(0, logBytesUpToLast(measuredIndex) - unmeasuredBytes);
    measuredIndex = last.index();
    unmeasuredBytes = 0;
    return padding;
  }

  /// Schedules a snapshot, because the last batch has raised the application level.
  void onLevelRaised() {
    MembershipAt raise = requireNonNull(membership);
    List<Member> members = raise.membership().members();
    int rank = members.stream().map(Member::id).toList().indexOf(storage.identity().node());
    raiseTimer.onLevelRaised(raise.id().index(), rank < 0 ? members.size() : rank);
  }

  /// Chooses between metadata and full snapshots.
  private void onMembershipApplied(Membership applied) {
    if (!canSync) {
      return;
    }
    if (database.mayBeTemporary()) {
      // Peers refill a lost database, which hides temporary storage until all members stop at once.
      useFullSnapshots();
      return;
    }
    boolean hasEnoughVoters = SnapshotPolicy.hasEnoughVoters(applied);
    int level = applied.settings().featureLevel();
    if (hasEnoughVoters && level >= METADATA_FEATURE_LEVEL) {
      if (!policy.usesMetadata()) {
        setUsesMetadata(true);
      }
      return;
    }
    useFullSnapshots();
    // A member that replays the log from before it joined says nothing, because the level may have
    // been raised since.
    if (hasEnoughVoters && !hasAdvisedRaise && applied.member(storage.identity().node()) != null) {
      hasAdvisedRaise = true;
      log.info(
          "every compaction of the log copies the whole database. To sync it instead, upgrade all"
              + " members and run: bowline admin raise-feature-level 3",
          "featureLevel",
          level);
    }
  }

  private void useFullSnapshots() {
    setUsesMetadata(false);
    if (reliesOnDatabase()) {
      request(SnapshotPurpose.COMPACTION, _ -> {});
    }
  }

  private void setUsesMetadata(boolean uses) {
    policy.setUsesMetadata(uses);
    watchFullSnapshots();
  }

  /// Whether the newest snapshot of the applied state is, or is about to be, only metadata.
  private boolean reliesOnDatabase() {
    Job running = runningJob();
    if (running != null) {
      return !running.plan().kind().isFull();
    }
    List<EntryId> kept = files.kept();
    return !kept.isEmpty()
        && kept.getFirst().index() <= last.index()
        && !files.keptFull().contains(kept.getFirst());
  }

  // ---- ticks

  /// Thread-safe.
  private void watchFullSnapshots() {
    if (canSync && !files.keptFull().isEmpty()) {
      ticker.arm();
    }
  }

  private void onTick(LongPredicate logReaches) {
    boolean hasFull = hasCopies();
    boolean expires = policy.onTick(hasFull, environment.nanoTime());
    if (hasFull || policy.awaitsRetry() || job != null) {
      ticker.arm();
    }
    reviewCopies(expires, logReaches);
  }

  private boolean hasCopies() {
    return policy.usesMetadata() && !files.keptFull().isEmpty();
  }

  private void reviewCopies(boolean expires, LongPredicate logReaches) {
    if (policy.awaitsReader(environment.nanoTime())) {
      graceTimer.arm();
    }
    // A waiting job touches no file, and the log write that it awaits may need the copies' space.
    Job running = job;
    if (hasCopies() && (running == null || running.awaitsLog())) {
      database.reviewCopies(expires, last.index(), logReaches);
    }
  }

  // ---- taking a snapshot

  /// Takes a snapshot if one is due or requested. Called between batches.
  ///
  /// @param logReaches tells whether the log holds the entries after an index
  void takeIfDue(SessionTable sessions, LongPredicate logReaches) {
    collectResult();
    boolean isGraceDue = graceTimer.resetIfDue();
    if (ticker.resetIfDue()) {
      onTick(logReaches);
    } else if (isGraceDue) {
      reviewCopies(false, logReaches);
    }
    Job running = job;
    if (running != null) {
      if (running.plan().kind().isFull()) {
        completeRequests(new NotTaken(Reason.IN_PROGRESS, "another snapshot is being written"));
      }
    } else if (last.index() == 0) {
      completeRequests(new NotTaken(Reason.NOTHING_APPLIED, "no entry has been applied yet"));
    } else if (isRequested() || policy.isDue()) {
      List<Request> served = acceptRequests();
      if (served.isEmpty() && policy.isDue() && database.postponeSnapshot()) {
        ticker.arm();
      }
      if (!served.isEmpty() || policy.isDue()) {
        take(sessions, served, logReaches);
      }
    }
  }

  /// Passes the result of a finished job to the policy.
  private void collectResult() {
    Job finished = job;
    if (finished != null && finished.isDone()) {
      job = null;
      SnapshotPublisher.Result result = finished.result();
      if (result.outcome() instanceof SnapshotOutcome.Taken) {
        policy.onTaken(finished.plan(), result.bytes(), result.endNanos());
      } else {
        policy.onFailed(finished.plan(), result.bytes(), result.startNanos(), result.endNanos());
      }
    }
  }

  private void take(SessionTable sessions, List<Request> served, LongPredicate logReaches) {
    Set<SnapshotPurpose> purposes = EnumSet.noneOf(SnapshotPurpose.class);
    served.forEach(request -> purposes.add(request.purpose()));
    long now = environment.nanoTime();
    Plan plan = policy.plan(last.index(), purposes, files.kept(), now);
    if (plan.kind() == SnapshotPolicy.Kind.COPY) {
      database.makeRoomForCopy(logReaches);
    }
    boolean isPeerCopy =
        plan.kind() == SnapshotPolicy.Kind.COPY && purposes.contains(SnapshotPurpose.PEER);
    Work work = isPeerCopy ? Work.PEER_SNAPSHOT : Work.SNAPSHOT;
    SnapshotMeta meta = meta();
    Job started = publisher.new Job(plan, work);
    Callable<?> sync;
    Contents contents = null;
    try {
      sync = database.beginSync();
      if (plan.kind().isFull()) {
        contents = started.isolate(meta, new Contents(sessions.capture(), source.capture()));
      }
    } catch (Exception | Error e) {
      if (!(e instanceof SyncFailure)) {
        database.onCopyFailed(e);
      }
      policy.onFailed(plan, started.estimateBytes(), now, environment.nanoTime());
      ticker.arm();
      notifyReceivers(served, publisher.onFailure(work, e, false));
      return;
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's snapshot");
    }
    job = started;
    started.start(new Capture(meta, sync, contents), outcome -> onDone(plan, served, outcome));
  }

  private SnapshotMeta meta() {
    Membership bootstrapMembership = storage.identity().founding().record();
    if (bootstrapMembership == null) {
      throw new IllegalStateException("entries were applied before bootstrap completed");
    }
    MembershipAt newest = membership;
    return new SnapshotMeta(
        SnapshotId.draw(random),
        last,
        lastTime,
        bootstrapMembership,
        newest == null ? new MembershipAt(EntryId.ZERO, bootstrapMembership) : newest);
  }

  /// Runs on the job's thread. A receiver may immediately request another snapshot.
  private void onDone(Plan plan, List<Request> served, SnapshotOutcome outcome) {
    if (outcome instanceof NotTaken) {
      ticker.arm();
    }
    notifyReceivers(served, outcome);
    if ((!plan.kind().isFull() && isRequested()) || database.hasFailed()) {
      wake.run();
    }
  }

  private @Nullable Job runningJob() {
    Job latest = job;
    return latest == null || latest.isDone() ? null : latest;
  }

  /// Whether no snapshot is being written. Thread-safe.
  boolean isIdle() {
    return runningJob() == null;
  }

  /// Makes a queued or running write fail, and runs the action once its view is closed. Called by
  /// the apply stage, or after it has stopped.
  void abandonWrite(Runnable then) {
    Job running = runningJob();
    if (running == null) {
      then.run();
    } else {
      running.abandon(then);
    }
  }

  /// The bytes of entries between the snapshot at this index and the one being written. Called
  /// while that one compacts the log.
  long logBytesAfter(long index) {
    Job latest = job;
    return latest == null ? 0 : latest.plan().logBytesAfter(index);
  }

  // ---- snapshot requests

  /// Requests a snapshot. The caller must then wake the apply stage. Thread-safe.
  public void request(SnapshotPurpose purpose, Consumer<SnapshotOutcome> receiver) {
    if (!requests.offer(new Request(purpose, receiver))) {
      receiver.accept(
          new NotTaken(
              Reason.IN_PROGRESS,
              MAX_REQUESTS + " snapshot requests are already waiting for the state machine"));
    }
  }

  /// Whether a request or a tick can be handled now. Requests wait for a metadata snapshot instead
  /// of being refused, because those are frequent and short. Thread-safe.
  boolean isRequested() {
    Job running = runningJob();
    boolean hasTick = ticker.isDue() || graceTimer.isDue();
    if (running == null || running.plan().kind().isFull()) {
      return hasTick || !requests.isEmpty();
    }
    return hasTick && running.awaitsLog();
  }

  private List<Request> acceptRequests() {
    List<Request> accepted = new ArrayList<>();
    for (Request request : drainRequests()) {
      if (policy.accepts(request.purpose(), environment.nanoTime())) {
        accepted.add(request);
      } else {
        request
            .receiver()
            .accept(new NotTaken(Reason.FAILED, "the last attempt failed a short time ago"));
      }
    }
    return accepted;
  }

  private List<Request> drainRequests() {
    List<Request> all = new ArrayList<>();
    for (var next = requests.poll(); next != null; next = requests.poll()) {
      all.add(next);
    }
    return all;
  }

  /// Answers the requests that are waiting. Thread-safe.
  void completeRequests(SnapshotOutcome outcome) {
    if (!requests.isEmpty()) {
      notifyReceivers(drainRequests(), outcome);
    }
  }

  private static void notifyReceivers(List<Request> served, SnapshotOutcome outcome) {
    served.forEach(request -> request.receiver().accept(outcome));
  }

  /// Fails the pending requests because the node is stopping. Thread-safe.
  void stop() {
    ticker.cancel();
    graceTimer.cancel();
    raiseTimer.stop();
    completeRequests(new NotTaken(Reason.CLOSED, "the node is closed or has halted"));
  }
}
