package io.bowline.raft.runtime.apply;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.runtime.exec.Actor;
import io.bowline.raft.runtime.exec.HaltHandler;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.log.CommittedEntryReader;
import io.bowline.raft.runtime.log.TailCache;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.request.AdmissionControl;
import io.bowline.raft.runtime.request.ApplyDelayEstimator;
import io.bowline.raft.runtime.request.CompletionBatch;
import io.bowline.raft.runtime.request.PendingProposals;
import io.bowline.raft.runtime.request.Proposal;
import io.bowline.raft.runtime.request.WaitingReads;
import io.bowline.raft.storage.RaftStorage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The apply stage. It passes entries that are committed and locally durable to the state machine in
 * batches, and answers each read once its index is applied.
 *
 * <p>The Raft stage only advances a target index. This stage fetches the entries itself, so a slow
 * state machine retains no more than its current batch.
 *
 * <p>Owned by the apply stage, except where noted.
 */
public final class ApplyPipeline extends Actor {

  private final ReplicatedState state;
  private final CompatibilityLevels levels;
  private final TailCache tail;
  private final CommittedEntryReader committed;
  private final PendingProposals pending;
  private final long maxApplyBytes;
  private final NodeMetrics metrics;
  private final NodeEnvironment environment;
  private final ApplyDelayEstimator pace;
  private final ApplyMonitor watch;
  private final Executor callbacks;
  private final Runnable onApplied;

  /** Receives whether only a leader's snapshot can restore the state (durability P6). */
  private final Consumer<Boolean> onStateLost;

  private final HaltHandler node;
  private final WaitingReads reads;

  private volatile long target;
  private boolean wakesNextTurn; // owned by the Raft stage
  private volatile long lastApplied;
  private volatile boolean stopped;

  /** Confined to the apply stage. */
  private final CompletionBatch outcomes;

  public ApplyPipeline(
      NodeEnvironment environment,
      ReplicatedState state,
      RaftStorage storage,
      long maxApplyBytes,
      CompatibilityLevels levels,
      TailCache tail,
      PendingProposals pending,
      AdmissionControl admission,
      NodeMetrics metrics,
      ApplyMonitor watch,
      Runnable onApplied,
      Consumer<Boolean> onStateLost,
      HaltHandler node) {
    super(state.stage());
    this.state = state;
    this.levels = levels;
    this.tail = tail;
    this.committed = new CommittedEntryReader(tail, storage);
    this.pending = pending;
    this.maxApplyBytes = maxApplyBytes;
    this.metrics = metrics;
    this.environment = environment;
    this.pace = admission.pace();
    this.watch = watch;
    this.outcomes = new CompletionBatch(admission);
    this.reads = new WaitingReads(environment, pace, outcomes);
    this.callbacks = environment.executor(NodeEnvironment.Stage.CALLBACK);
    this.onApplied = onApplied;
    this.onStateLost = onStateLost;
    this.node = node;
  }

  /**
   * Starts the stage, restoring the newest snapshot if needed. Must be called first, and only once.
   */
  public void begin(Membership founding) {
    state.begin(founding);
    if (!isAble(new MembershipAt(EntryId.ZERO, founding))) {
      return;
    }
    levels.applied(state.settings());
    SnapshotMeta held = state.held();
    if (held != null) {
      restored(held);
    }
    wakeIfWanted();
  }

  private void wakeIfWanted() {
    if (hasWork()) {
      wake();
    }
  }

  /** Signals that a leader's snapshot has been received and verified. Thread-safe. */
  public void snapshotCame() {
    if (state.came()) {
      wake();
    }
  }

  /**
   * Requests a snapshot even if none is due, and passes the outcome to the receiver. Thread-safe.
   */
  public void askSnapshot(Consumer<SnapshotOutcome> receiver) {
    state.ask(receiver);
    wakeIfWanted();
  }

  /**
   * Sets the highest index that is committed and locally durable (durability O5). The Raft stage
   * calls this in every iteration. Only a higher index wakes this stage, because unconditional
   * wakeups would hide lost wakeups from the simulator.
   *
   * @param diskFirst whether a follower has just started a log write. The leader waits for that
   *     write but not for the follower's state machine, so the wakeup is postponed by one
   *     iteration, usually the one in which the write completes.
   */
  public void applyTo(long index, boolean diskFirst) {
    boolean isNews = index > target;
    if (isNews) {
      target = index;
      pace.target(index);
    }
    if (wakesNextTurn) {
      wakesNextTurn = false;
      wake();
    } else if (isNews && diskFirst) {
      wakesNextTurn = true;
    } else if (isNews) {
      wake();
    }
  }

  /**
   * Queues reads to be answered once their index is applied (thesis §6.4). Called by the Raft
   * stage.
   */
  public void read(WaitingReads.Ready ready) {
    reads.add(ready);
    wake();
  }

  public long lastApplied() {
    return lastApplied;
  }

  /** Stops applying entries and answering reads. */
  public void stop() {
    stopped = true;
    state.stop();
  }

  /** Whether no snapshot is being written. */
  public boolean writesNoSnapshot() {
    return state.isStill();
  }

  @Override
  public boolean hasWork() {
    return !stopped
        && !state.isLost()
        && (state.mustRestore() || lastApplied < target || reads.wantsTurn() || state.isAsked());
  }

  @Override
  public void turn() {
    if (stopped) {
      return;
    }
    UserCodeGuard.clean("a task that shares the apply stage's thread");
    try {
      if (state.mustRestore()) {
        restore();
      } else {
        work();
      }
    } finally {
      outcomes.deliver(callbacks);
    }
  }

  /** Restores a snapshot. Runs on the {@code STATE} executor, in place of a normal iteration. */
  private void restore() {
    boolean isLost = false;
    try {
      SnapshotMeta restored = state.restore(lastApplied);
      if (restored != null) {
        restored(restored);
      }
      long needed = Math.max(target, state.logBegins());
      isLost =
          state.isTorn()
              || (lastApplied < needed && committed.next(lastApplied + 1, needed, 1) == null);
    } catch (Exception | Error e) {
      if (!stopped) {
        stop();
        node.halt("the state cannot be restored from a snapshot: " + e, e);
      }
    } finally {
      if (state.restored(lastApplied, isLost)) {
        onStateLost.accept(isLost);
      }
    }
  }

  private void restored(SnapshotMeta meta) {
    levels.applied(state.settings());
    pending.covered(meta.last(), outcomes);
    lastApplied = meta.last().index();
    pace.restored(lastApplied);
    tail.applied(lastApplied);
    measure();
    onApplied.run();
  }

  private void work() {
    reads.takeIn();
    long goal = target;
    if (lastApplied < goal) {
      EntryBatch batch = fetch(lastApplied + 1, goal);
      if (batch == null || !apply(batch)) {
        return; // never query a state machine that has failed
      }
    }
    reads.answer(lastApplied);
    state.takeIfDue();
  }

  private @Nullable EntryBatch fetch(long first, long last) {
    long most = Math.min(last, first + Math.min(pace.turnEntries(), last - first + 1) - 1);
    try {
      EntryBatch next = committed.next(first, most, maxApplyBytes);
      if (next == null && !state.lacksEntries()) {
        throw new StorageException("the entry is in neither the log nor a snapshot");
      }
      return next == null ? null : belowHigherLevels(next);
    } catch (StorageException e) {
      stop();
      node.halt(
          "the committed entry at index "
              + first
              + " cannot be read: "
              + e.getMessage()
              + "; see docs/operations/damaged-log.md",
          e);
      return null;
    }
  }

  /**
   * Cuts the batch before the first entry that requires an unsupported level. If the batch starts
   * with such an entry, halts the node and returns null.
   */
  private @Nullable EntryBatch belowHigherLevels(EntryBatch batch) {
    for (MembershipAt entry : batch.memberships()) {
      long index = entry.id().index();
      if (index > batch.firstIndex() && levels.lack(entry) != null) {
        return batch.range(batch.firstIndex(), index - 1);
      } else if (!isAble(entry)) {
        return null;
      }
    }
    return batch;
  }

  private boolean isAble(MembershipAt committed) {
    String lack = levels.lack(committed);
    if (lack != null) {
      stop();
      node.halt(lack, null);
    }
    return lack == null;
  }

  private boolean apply(EntryBatch batch) {
    @Nullable Proposal @Nullable [] owners = pending.claim(batch, outcomes);
    ApplyCursor cursor = state.cursor(batch, owners, outcomes);
    long began = environment.nanoTime();
    pace.begins(began);
    watch.begins(began);
    try {
      state.apply(cursor);
    } catch (Exception | Error e) {
      // Skipping the entry could make the replicas diverge permanently, so halt instead.
      stop();
      abandon(owners);
      node.halt(ApplyFailureMessages.reason(cursor, e), e);
      return false;
    }
    watch.ended(batch, cursor, owners, environment.nanoTime());
    levels.applied(state.settings());
    cursor.tell();
    pending.applied(batch.last(), outcomes);
    lastApplied = batch.lastIndex();
    pace.applied(batch.count(), lastApplied, environment.nanoTime());
    tail.applied(lastApplied);
    state.applied(batch);
    cursor.measure(metrics);
    measure();
    onApplied.run();
    return true;
  }

  private void measure() {
    state.measure(metrics);
    metrics.setCacheBytes(tail.bytes());
    metrics.setApplyIndex(lastApplied); // last, so the other metrics are at least as recent
  }

  private void abandon(@Nullable Proposal @Nullable [] owners) {
    if (owners != null) {
      for (Proposal owner : owners) {
        if (owner != null) {
          outcomes.unknown(
              owner, "the state machine threw while applying the batch that contains this command");
        }
      }
    }
  }

  @Override
  public void failed(Throwable cause) {
    stop();
    node.halt(ApplyFailureMessages.reason(lastApplied, cause), cause);
  }
}
