package io.bowline.raft.runtime.apply;

import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.StateHash;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.runtime.state.StateStore;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Hashes the whole state at a log index on which the replicas agree without a new entry type.
///
/// 1. An operator's request waits for the first no-op after its index. An *automatic* request
///    arises at the first command of each day of replicated time. It also arises at a no-op while
///    the replicas' replies are disputed, because an equal state clears a replica.
/// 2. The apply stage ends its batch at that entry, and captures the canonical form. It hashes a
///    view that is not isolated at once. All replicas then pause together, so a daily request gives
///    up after [#MAX_DAILY_PAUSE_NANOS], and is skipped if the last snapshot paused for longer.
/// 3. The `STATE` executor hashes any other view, within the snapshot rate limit. An automatic
///    request first waits in the host's [StateScanQueue].
///
/// One request runs at a time, and an operator's displaces an automatic one. Completing its future,
/// from any thread, abandons it. The view may hold resources of the user's database, so a restore
/// or a close first calls [#abandon].
///
/// Releases must agree on where a day begins, or they capture different states.
///
/// Owned by the apply stage, except where noted.
public final class StateHasher {
  private static final int CHUNK_BYTES = 64 << 10;
  private static final long PROGRESS_INTERVAL_NANOS = 1_000_000_000L;
  private static final long DAY_NANOS = 86_400_000_000_000L;

  /// Bounds the cost of replies that differ again and again, although the states are equal.
  private static final int MAX_DISPUTE_HASHES_PER_DAY = 4;

  /// One verdict can cause several no-ops in a row, of which one is enough.
  private static final long DISPUTE_HASH_SPACING_NANOS = 5_000_000_000L;

  /// The node's status reports a replica that has missed so many daily hashes in a row.
  private static final int MAX_MISSED_DAYS = 7;

  /// Half the default election timeout, after which a paused replica stops serving.
  private static final long MAX_DAILY_PAUSE_NANOS = 500_000_000L;

  /// The settings of the automatic requests.
  ///
  /// @param startTime the replicated time of the log's last entry when the node started
  /// @param areRepliesDisputed whether replies have differed, and no comparison of states has
  ///   followed
  public record Schedule(
      GroupId group,
      long startTime,
      StateScanQueue hostScans,
      BooleanSupplier areRepliesDisputed,
      Supplier<Request> requests) {
    /// The multiplication spreads similar IDs over the day, and over the ranks.
    private long spread() {
      return group.value().hashCode() * 0x9E3779B97F4A7C15L;
    }

    private long startOfDay(long time) {
      return time - Math.floorMod(time - Math.floorMod(spread(), DAY_NANOS), DAY_NANOS);
    }

    /// Each day adds an irrational fraction (that of the square root of 2) of the range of `long`
    /// to every group's rank, so the groups take turns at having the lowest.
    private long rank(long time) {
      return spread() + Math.floorDiv(startOfDay(time), DAY_NANOS) * 0x6A09E667F3BCC909L;
    }
  }

  /// A request for a hash.
  ///
  /// @param progress receives the number of bytes hashed: 0 when hashing starts, and then about
  ///   once a second. It must not block
  public record Request(
      FoundingId bootstrapId,
      long afterIndex,
      LongConsumer progress,
      CompletableFuture<Outcome<StateHash>> outcome) {
    /// Ends the request without a hash, unless it has ended already.
    public void refuse(Refusal refusal) {
      outcome.complete(new Outcome.NotCommitted<>(refusal, null));
    }
  }

  private final Applier applier;
  private final GuardedEnvironment environment;
  private final SnapshotThrottle throttle;
  private final SnapshotProgress snapshots;
  private final StateStore store;

  /// The latest request, which may have ended. Written under the lock.
  private volatile @Nullable Request latest;

  private boolean isLatestAutomatic; // guarded by this
  private boolean stopped; // guarded by this

  /// The last request whose no-op has been found, and the index of that no-op.
  private @Nullable Request matched;

  private long noOpIndex;

  /// Null unless automatic comparisons are enabled. Set before the node starts.
  private @Nullable Schedule schedule;

  /// The replicated time from which the next command is the first of its day.
  private long nextDayNanos = Long.MAX_VALUE;

  /// The index of that command, once it has been found.
  private long dailyIndex;

  /// The daily requests since the last hash. Reset by the thread that hashes.
  private final AtomicInteger missedDays = new AtomicInteger();

  /// The index of the no-op at which to hash because of disputed replies, once it has been found.
  private long disputeIndex;

  /// The replicated time before which no such no-op counts.
  private long nextDisputeNanos;

  private final AtomicInteger disputeHashesToday = new AtomicInteger();

  /// Completes when all captured views are closed.
  private volatile CompletableFuture<?> viewClosed = CompletableFuture.completedFuture(null);

  StateHasher(
      Applier applier,
      GuardedEnvironment environment,
      SnapshotThrottle throttle,
      SnapshotProgress snapshots,
      StateStore store) {
    this.applier = applier;
    this.environment = environment;
    this.throttle = throttle;
    this.snapshots = snapshots;
    this.store = store;
  }

  /// Enables automatic requests, if the state is comparable. Called before the node starts.
  public void enableAutomatic(Schedule settings) {
    if (applier.isComparable()) {
      schedule = settings;
    }
  }

  /// Whether this replica would hash its state at a no-op, to settle a dispute. Thread-safe.
  public boolean wantsNoOp() {
    return schedule != null
        && schedule.areRepliesDisputed().getAsBoolean()
        && disputeHashesToday.get() < MAX_DISPUTE_HASHES_PER_DAY
        && !isBusy();
  }

  /// Skips the rest of the day that contains this time. A replica that starts from a snapshot
  /// cannot tell whether that day has had a command, and its next day begins where the others'
  /// does.
  void skipDayOf(long timeNanos) {
    dailyIndex = 0;
    disputeHashesToday.set(0);
    if (schedule != null) {
      nextDayNanos = schedule.startOfDay(timeNanos) + DAY_NANOS;
    }
  }

  /// Starts to wait for the request's no-op, or returns why it cannot. Thread-safe.
  public @Nullable Refusal submit(Request request) {
    Request displaced;
    synchronized (this) {
      if (!applier.isComparable()) {
        return StateHash.NOT_COMPARABLE;
      } else if (stopped) {
        return new Refusal.Closed("the node is closed or has halted");
      } else if (isBusy() && !isLatestAutomatic) {
        return StateHash.IN_PROGRESS;
      }
      displaced = latest;
      latest = request;
      isLatestAutomatic = false;
    }
    if (displaced != null) {
      displaced.refuse(new Refusal.NotServed("an operator has requested a hash"));
    }
    return null;
  }

  private boolean isBusy() {
    Request request = latest;
    return !isIdle() || (request != null && !request.outcome().isDone());
  }

  /// Returns the entries up to the next one at which to capture the state, or else all.
  EntryBatch cutAtCapture(EntryBatch batch) {
    Request request = latest;
    boolean awaitsNoOp = request != null && !request.outcome().isDone() && !request.equals(matched);
    boolean settlesDispute = wantsNoOp();
    if (!awaitsNoOp && !settlesDispute && batch.lastTime() < nextDayNanos) {
      return batch;
    } else if (schedule != null) {
      // A replay skips the days that have ended, because the others keep only their latest hash.
      long latestTime = Math.max(schedule.startTime(), batch.lastTime());
      nextDayNanos = Math.max(nextDayNanos, schedule.startOfDay(latestTime));
    }
    for (EntryBatch.Cursor entry = batch.cursor(); entry.next(); ) {
      EntryType type = entry.type();
      if (request != null
          && awaitsNoOp
          && type == EntryType.NO_OP
          && entry.index() > request.afterIndex()) {
        matched = request;
        noOpIndex = entry.index();
        return batch.range(batch.firstIndex(), noOpIndex);
      } else if (settlesDispute && type == EntryType.NO_OP && entry.time() >= nextDisputeNanos) {
        disputeIndex = entry.index();
        return batch.range(batch.firstIndex(), disputeIndex);
      } else if ((type == EntryType.COMMAND || type == EntryType.SESSION_COMMAND)
          && entry.time() >= nextDayNanos) {
        dailyIndex = entry.index();
        return batch.range(batch.firstIndex(), dailyIndex);
      }
    }
    return batch;
  }

  /// Captures the state if the batch that was just applied was cut for that.
  void onApplied(EntryBatch batch) {
    long index = batch.lastIndex();
    if (index == noOpIndex && matched != null) {
      capture(matched, batch, null);
    } else if (index == disputeIndex) {
      disputeHashesToday.incrementAndGet();
      nextDisputeNanos = batch.lastTime() + DISPUTE_HASH_SPACING_NANOS;
      captureAutomatically(batch);
    } else if (index == dailyIndex) {
      skipDayOf(batch.lastTime());
      int missed = missedDays.getAndIncrement();
      if (missed >= MAX_MISSED_DAYS) {
        environment
            .guard()
            .failures()
            .record(
                Work.COMPARISON,
                "overdue",
                "the state has missed its last "
                    + missed
                    + " daily comparisons. Run bowline doctor --compare-state");
      }
      if (snapshots.lastPauseNanos() > MAX_DAILY_PAUSE_NANOS) {
        // A form that sorts or copies the state before its first write could not be stopped.
        reportLongPause();
      } else {
        captureAutomatically(batch);
      }
    }
  }

  private void reportLongPause() {
    environment
        .guard()
        .failures()
        .record(
            Work.COMPARISON,
            "overdue",
            "the daily comparison would pause the group for over half a second. Return"
                + " StateSnapshot.isolated(view) from snapshot() and canonicalForm(), or run"
                + " bowline doctor --compare-state when the group may pause");
  }

  private void captureAutomatically(EntryBatch batch) {
    Schedule settings = Objects.requireNonNull(schedule);
    Request request = settings.requests().get();
    synchronized (this) {
      if (stopped || isBusy()) {
        return;
      }
      latest = request;
      isLatestAutomatic = true;
    }
    capture(request, batch, settings);
  }

  /// Captures the state after the batch. `automatic` is null for an operator's request.
  private void capture(Request request, EntryBatch batch, @Nullable Schedule automatic) {
    long index = batch.lastIndex();
    long started = environment.nanoTime();
    CompletableFuture<@Nullable Void> closed = new CompletableFuture<>();
    if (!reserveView(request, closed)) {
      return;
    }
    Applier.CanonicalForm form;
    boolean isIsolated;
    try {
      form = applier.canonicalForm();
      isIsolated = form.view().isIsolated();
    } catch (Exception | Error e) { // not fatal, because the state is unchanged
      closed.complete(null);
      onFailure(request, e);
      return;
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's canonicalForm");
    }
    request.progress().accept(0);
    if (!isIsolated) {
      boolean isDaily = automatic != null && index != disputeIndex;
      SnapshotPace pace = throttle.unthrottled();
      hash(request, index, form, isDaily ? new PauseLimit(request, started, pace) : pace, closed);
      environment.guard().reportPause("canonicalForm()", started);
      return;
    }
    AtomicBoolean isQueued = new AtomicBoolean(true);
    Runnable task =
        () -> {
          if (isQueued.getAndSet(false)) {
            BlockedCallDetector.Call call =
                environment.guard().watchSnapshotCall("the state machine's writeTo");
            try {
              hash(request, index, form, throttle, closed);
            } finally {
              call.end();
            }
          }
        };
    Consumer<Stage> runIfQueued =
        stage -> {
          if (isQueued.get()) {
            environment.retryingExecutor(stage).execute(task);
          }
        };
    // An abandoned task fails at once, so it need not wait for the work of other groups.
    var _ = request.outcome().whenComplete((_, _) -> runIfQueued.accept(Stage.APPLY));
    Runnable start = () -> runIfQueued.accept(Stage.STATE);
    if (automatic == null) {
      start.run();
      return;
    }
    Runnable skip =
        () -> {
          if (isQueued.getAndSet(false)) {
            request.refuse(new Refusal.NotServed("the host is scanning other states"));
            hash(request, index, form, throttle, closed); // only closes the view now
          }
        };
    boolean mayBeCopy = applier.durable() == null;
    long rank = automatic.rank(batch.lastTime());
    automatic.hostScans().add(new StateScanQueue.Scan(mayBeCopy, rank, start, skip, closed));
  }

  /// The view of a displaced request may still be closing.
  private synchronized boolean reserveView(Request request, CompletableFuture<?> closed) {
    if (request.outcome().isDone() || !request.equals(latest)) {
      return false;
    }
    viewClosed = CompletableFuture.allOf(viewClosed, closed);
    return true;
  }

  private void hash(
      Request request,
      long index,
      Applier.CanonicalForm form,
      SnapshotPace pace,
      CompletableFuture<@Nullable Void> closed) {
    StateHash hash = null;
    try (Applier.Captured view = form.view()) {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      HashingStream sink = new HashingStream(request, digest, pace);
      sink.requireWanted();
      // A buffer would hide slow, small writes from the limit.
      OutputStream out =
          pace instanceof PauseLimit ? sink : new BufferedOutputStream(sink, CHUNK_BYTES);
      view.writeTo(out);
      out.flush();
      sink.requireWanted(); // The view may have swallowed the exception.
      store.onHashed();
      hash = new StateHash(form.version(), HexFormat.of().formatHex(digest.digest()));
    } catch (Throwable e) {
      onFailure(request, e);
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's canonical form");
      closed.complete(null);
    }
    if (hash != null) {
      missedDays.set(0);
      environment.guard().failures().clear(Work.COMPARISON, "overdue");
      request.outcome().complete(new Outcome.Committed<>(request.bootstrapId(), index, hash));
    }
  }

  private void onFailure(Request request, Throwable cause) {
    if (throttle.isStopped()) {
      request.refuse(new Refusal.Closed("the node is closed or has halted"));
    } else if (!request.outcome().isDone()) {
      if (!store.onReadFailed(cause)) {
        environment.guard().reportException("the state's canonical form", cause);
      }
      request.refuse(
          new Refusal.Invalid(
              "the state's canonical form threw " + ExceptionRedactor.redactUnlessIo(cause)));
    }
  }

  /// Ends a request at its first write after [#MAX_DAILY_PAUSE_NANOS].
  private final class PauseLimit implements SnapshotPace {
    private final Request request;
    private final long startNanos;
    private final SnapshotPace next;

    PauseLimit(Request request, long startNanos, SnapshotPace next) {
      this.request = request;
      this.startNanos = startNanos;
      this.next = next;
    }

    @Override
    public void moved(int bytes) throws IOException {
      if (environment.nanoTime() - startNanos > MAX_DAILY_PAUSE_NANOS) {
        reportLongPause();
        request.refuse(new Refusal.NotServed("the hash would pause the group for too long"));
        throw new IOException("the daily hash of the state has reached its time limit");
      }
      next.moved(bytes);
    }
  }

  /// Feeds the digest, and throws once the request has ended.
  private final class HashingStream extends OutputStream {
    private final Request request;
    private final MessageDigest digest;
    private final SnapshotPace pace;
    private long totalBytes;
    private long reportedNanos = environment.nanoTime();

    HashingStream(Request request, MessageDigest digest, SnapshotPace pace) {
      this.pace = pace;
      this.request = request;
      this.digest = digest;
    }

    void requireWanted() throws IOException {
      if (request.outcome().isDone()) {
        throw new IOException("the hash of the state is no longer needed");
      }
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      for (int done = 0; done < length; ) {
        requireWanted();
        int count = Math.min(CHUNK_BYTES, length - done);
        digest.update(bytes, offset + done, count);
        pace.moved(count);
        done += count;
        totalBytes += count;
        long now = environment.nanoTime();
        if (now - reportedNanos >= PROGRESS_INTERVAL_NANOS) {
          reportedNanos = now;
          request.progress().accept(totalBytes);
        }
      }
    }
  }

  /// Whether no view is open. Thread-safe.
  boolean isIdle() {
    return viewClosed.isDone();
  }

  /// Abandons the open view, if any, and runs the action once it is closed. Callable from any
  /// thread while no entries are applied.
  void abandon(Runnable then) {
    Request request = latest;
    if (request != null && !isIdle()) {
      request.refuse(new Refusal.NotServed("the node is restoring the leader's snapshot"));
    }
    var _ = viewClosed.thenRun(then);
  }

  /// Refuses the current request and all later ones. Thread-safe.
  void stop() {
    Request request;
    synchronized (this) {
      stopped = true;
      request = latest;
    }
    if (request != null) {
      request.refuse(new Refusal.Closed("the node is closed or has halted"));
    }
  }
}
