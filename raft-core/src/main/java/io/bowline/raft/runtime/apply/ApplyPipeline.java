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
 * The apply stage: takes what is committed and durable here, in batches, to the state machine, and
 * answers reads once their index is applied. It pulls: a slow state machine holds no frames but
 * those of its batch.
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
  private boolean wakesNextTurn; // the raft stage's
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

  /** Once, before anything else: the state begins with the newest snapshot, if there is one. */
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

  /** A leader's snapshot has come whole. Any thread. */
  public void snapshotCame() {
    if (state.came()) {
      wake();
    }
  }

  /** Takes one soon, whatever is due; who asks hears what became of it. Any thread. */
  public void askSnapshot(Consumer<SnapshotOutcome> receiver) {
    state.ask(receiver);
    wakeIfWanted();
  }

  /**
   * Raft stage, each turn: everything up to there is committed and durable here (durability O5).
   * Only news wake this stage: where each turn did, no simulation could see a wake that got lost.
   *
   * @param diskFirst whether the disk has just been woken for a write of a follower. Its leader
   *     waits for that, and nobody for what a follower applies: so apply is woken with the next
   *     turn, which as a rule is the one that the disk's answer brings, and never later.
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

  /** Raft stage: these reads may be answered once {@code index} is applied (thesis §6.4). */
  public void read(WaitingReads.Ready ready) {
    reads.add(ready);
    wake();
  }

  public long lastApplied() {
    return lastApplied;
  }

  /** Nothing is applied or read any more. */
  public void stop() {
    stopped = true;
    state.stop();
  }

  /** Whether nothing writes a snapshot. */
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

  /** On the stage that takes its time; no other turn of this node's runs meanwhile. */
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
        return; // a state machine that threw answers nothing more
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
        throw new StorageException("the log does not have it, and no snapshot does");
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

  /** What stands before a raise that this node cannot follow; null, and it halts, at the raise. */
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
      // Every replica meets this at the same index; to skip the entry would part them for ever.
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
    metrics.setApplyIndex(lastApplied); // behind what belongs to it
  }

  private void abandon(@Nullable Proposal @Nullable [] owners) {
    if (owners != null) {
      for (Proposal owner : owners) {
        if (owner != null) {
          outcomes.unknown(owner, "the state machine threw in the batch of this command");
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
