package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.Input;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.exec.Actor;
import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.request.AdminRequests;
import io.bowline.raft.runtime.request.BatchLinger;
import io.bowline.raft.runtime.request.CompletionBatch;
import io.bowline.raft.runtime.request.ProposalTracker;
import io.bowline.raft.runtime.request.ReadTracker;
import io.bowline.raft.threads.DeferredWakeups;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The Raft stage's event loop: drains the mailbox and steps the core. It never blocks.
///
/// Each iteration handles a bounded number of items. Peer messages and the results of other stages
/// are stepped in arrival order. Proposals and reads are collected and stepped as batches at the
/// end, after which the log and apply stages are woken and outcomes are delivered.
///
/// A busy leader may keep the collected calls for a later iteration; see [BatchLinger].
///
/// An exception halts the node. The loop keeps draining the mailbox after the node has stopped, so
/// that late requests are refused instead of lost.
///
/// Owned by the Raft stage, except where a method says otherwise.
final class NodeLoop extends Actor {
  private static final int MAX_ITEMS_PER_ITERATION = 1024;
  private static final long MAX_BYTES_PER_ITERATION = 4 << 20;
  private static final int FULL_BATCH_REQUESTS = 64;

  private final NodeEnvironment environment;
  private final CoreStatus statusBeforeBootstrap;
  private final Mailbox mailbox;
  private final ProposalTracker proposals;
  private final ReadTracker reads;
  private final AdminRequests adminRequests;
  private final CompletionBatch outcomes;
  private final DeadlineTimer deadlines;
  private final BatchLinger linger;
  private final HealthMonitor health;
  private final FollowerApplyBatcher applyBatcher;
  private final NodeLifecycle lifecycle;
  private final Runnable publishMetrics;
  private final Executor callbacks;
  private final Runnable runInline = this::wakeOnCallingThread;
  private final Runnable wakeInline = this::wakeInline;

  /// Work that needs the Raft core, and arrived before it. It is held until the core starts.
  private final List<Runnable> early = new ArrayList<>();

  /// Drives the Raft core. Null until the initial members have agreed on the first membership
  /// (bootstrap), because the node must not vote or append before that (identity.md rule 6).
  private @Nullable CoreDriver core;

  private long now;
  private volatile @Nullable Runnable shutdown;
  private @Nullable Refusal stoppedBecause;

  NodeLoop(
      NodeEnvironment environment,
      CoreStatus statusBeforeBootstrap,
      Mailbox mailbox,
      ProposalTracker proposals,
      ReadTracker reads,
      AdminRequests adminRequests,
      CompletionBatch outcomes,
      DeadlineTimer deadlines,
      HealthMonitor health,
      FollowerApplyBatcher applyBatcher,
      NodeLifecycle lifecycle,
      Runnable publishMetrics) {
    super(environment.executor(NodeEnvironment.Stage.RAFT));
    this.environment = environment;
    this.statusBeforeBootstrap = statusBeforeBootstrap;
    this.mailbox = mailbox;
    this.proposals = proposals;
    this.reads = reads;
    this.adminRequests = adminRequests;
    this.outcomes = outcomes;
    this.deadlines = deadlines;
    this.linger = new BatchLinger(new DeadlineTimer(environment, mailbox::execute, () -> {}));
    this.health = health;
    this.applyBatcher = applyBatcher;
    this.lifecycle = lifecycle;
    this.publishMetrics = publishMetrics;
    this.callbacks = environment.executor(NodeEnvironment.Stage.CALLBACK);
  }

  /// Starts passing inputs to the Raft core. Called once.
  void start(CoreDriver started) {
    if (stoppedBecause == null) {
      core = started;
      started.runner().quiescence.wake();
      onCoreTimer();
      early.forEach(Runnable::run);
      early.clear();
    }
  }

  /// Passes the current status to the task on this stage. Thread-safe.
  void withStatus(Consumer<CoreStatus> task) {
    mailbox.execute(() -> task.accept(status()));
  }

  /// Like [#withStatus], but waits until the core runs.
  void withCoreStatus(Consumer<CoreStatus> task) {
    mailbox.execute(() -> {
      if (core == null) {
        early.add(() -> task.accept(status()));
      } else {
        task.accept(status());
      }
    });
  }

  /// Wakes the loop and, if it is idle and the environment allows, runs it on the calling thread.
  /// Thread-safe.
  void wakeInline() {
    if (environment.allowsInlineExecution()) {
      DeferredWakeups.run(runInline);
    } else {
      wake();
    }
  }

  /// Like [#wakeInline], for a client's requests. If other client connections are busy too, the
  /// calling thread first reads those that are ready, so that their requests form one batch.
  void wakeInlineAfterReads() {
    if (!mailbox.hasFewerRequestsThan(FULL_BATCH_REQUESTS)
        || !DeferredWakeups.tryDeferPastReads(wakeInline)) {
      wakeInline();
    }
  }

  /// Whether the loop waits for more calls than are queued, so that waking it would be useless.
  /// Call it after queueing: a loop that stops waiting then finds the call. Thread-safe.
  boolean awaitsMoreCalls() {
    return mailbox.hasFewerRequestsThan(linger.missingCalls());
  }

  CoreStatus status() {
    return core == null ? statusBeforeBootstrap : core.status();
  }

  /// The timestamp that this leader would give an entry then, or 0 if it does not lead.
  long replicatedTimeAt(long nowNanos) {
    return core == null ? 0 : core.replicatedTimeAt(nowNanos);
  }

  /// See [ProposalTracker#setAwaitingDate].
  void setAwaitingDate(boolean awaits) {
    proposals.setAwaitingDate(awaits);
  }

  // ---- one iteration

  @Override
  public boolean hasWork() {
    return !mailbox.isEmpty() || shutdown != null;
  }

  @Override
  public void runIteration() {
    now = environment.nanoTime();
    shutDownIfRequested();
    long bytes = 0;
    for (int items = 0;
        items < MAX_ITEMS_PER_ITERATION && bytes < MAX_BYTES_PER_ITERATION && shutdown == null;
        items++) {
      Mailbox.Item item = mailbox.poll();
      if (item == null) {
        break;
      }
      applyBatcher.onItem(item, now);
      bytes += dispatch(item);
    }
    if (shutdown != null) {
      return; // the shutdown refuses the requests collected so far
    }
    if (stoppedBecause != null || !shouldLinger()) {
      submitProposals();
      submitReads();
    }
    if (core != null && stoppedBecause == null) {
      Input loadChange = health.checkStateMachineLoad(now);
      if (loadChange != null) {
        core.reportAppliedIndex(now);
        step(loadChange);
      }
      long applicable = core.finishIteration(now, applyBatcher.finishIteration(now));
      reads.releaseUpTo(applicable);
      if (lifecycle.removedAt().isPresent()) {
        // Runs in every iteration, because a read admitted before the removal may arrive later.
        reads.onRemoved(Objects.requireNonNull(lifecycle.refusal()));
      }
      health.check(now, core);
      lifecycle.checkGracefulClose(now);
    }
    mailbox.releaseHandledBytes(stoppedBecause != null);
    outcomes.deliver(callbacks);
    publishMetrics.run();
  }

  /// Handles one mailbox item and returns its payload size in bytes. Proposals and reads are only
  /// collected here, and are submitted together at the end of the iteration.
  private long dispatch(Mailbox.Item item) {
    switch (item) {
      case Mailbox.Proposals batch -> {
        proposals.add(batch.proposals());
        return batch.bytes();
      }
      case Mailbox.Received received -> {
        receive(received);
        return received.entryBytes();
      }
      case Mailbox.Queries batch -> reads.add(batch.queries());
      case Mailbox.Task task -> task.task().run();
      case Mailbox.Admin admin ->
          stepIfPresent(adminRequests.start(admin.request(), core != null, this::status));
      // The remaining items come from this node's other stages, and a stopped node drops them.
      case Mailbox.Item _ when stoppedBecause != null -> {}
      case Mailbox.CoreInput input -> stepOrDefer(input.input());
      case Mailbox.DiskSpace space -> {
        stepOrDefer(new Input.DiskSpace(space.available()));
        health.setDiskSpaceAvailable(space.available());
      }
      case Mailbox.Close close -> {
        if (lifecycle.beginGracefulClose(close.deadlineNanos())) {
          step(new Input.Transfer(AdminRequests.NO_TICKET, null));
        }
      }
      case Mailbox.Transfer transfer ->
          stepIfPresent(core == null ? null : core.runner().complete(transfer.result()));
      case Mailbox.WriteFailed failed -> {
        step(new Input.WriteFailed(failed.write()));
        haltAfterFailedWrite(failed.cause());
      }
    }
    return 0;
  }

  private void receive(Mailbox.Received received) {
    if (core == null || stoppedBecause != null) {
      return;
    }
    Message message = received.message();
    CoreInputPayload payload = CoreInputPayload.NOTHING;
    if (message instanceof Message.AppendEntries append && !append.entries().isEmpty()) {
      payload = new CoreInputPayload.Received(append.entries());
    } else if (message instanceof Message.SnapshotChunk chunk) {
      payload = new CoreInputPayload.Chunk(chunk);
    } else if (message instanceof Message.Heartbeat heartbeat) {
      if (heartbeat.leaseNanos() > 0) {
        // Read the clock again, because this message may have been sent after the iteration began.
        // A follower times the leader's lease from the heartbeat's arrival, and an earlier time
        // would make it end the lease before the leader expects (protocol.md rule 31).
        now = environment.nanoTime();
      }
      core.reportAppliedIndex(now);
    }
    if (payload instanceof CoreInputPayload.Received || payload instanceof CoreInputPayload.Chunk) {
      // Read the clock again, because the entries may have been stamped after the iteration began.
      // Idle time that is measured from before the stamp would count twice (protocol.md rule 13).
      now = environment.nanoTime();
    }
    step(new Input.Receive(message, received.sender()), payload);
  }

  private boolean shouldLinger() {
    long maxNanos = Math.max(proposals.maxLingerNanos(now), reads.maxLingerNanos(now));
    return linger.shouldWait(
        proposals.unsubmitted() + reads.unsubmitted(),
        mailbox.outstandingRequests(),
        reads.mayLinger() ? maxNanos : 0,
        now);
  }

  private void submitProposals() {
    ProposalTracker.Batch batch = proposals.nextBatch(now);
    if (batch != null) {
      // Read the clock again: a timestamp from before a proposal's arrival would shorten the lock
      // or TTL that it requests (protocol.md rule 13).
      now = environment.nanoTime();
      CoreInputPayload payload =
          new CoreInputPayload.Proposed(batch.input().ticket(), batch.proposals());
      proposals.onBatchStepped(step(batch.input(), payload));
    }
  }

  private void submitReads() {
    if (reads.hasUnsubmitted()) {
      Refusal refusal = notRunning();
      if (refusal == null) {
        // Read the clock again: lease and staleness checks are safe only with a time taken after
        // the reads arrived.
        now = environment.nanoTime();
        reads.submit(now, this::stepRead);
      } else {
        reads.refuseUnsubmitted(refusal);
      }
    }
  }

  private void stepRead(Input input) {
    if (input instanceof Input.Watch && core != null) {
      core.reportAppliedIndex(now);
    }
    step(input);
  }

  private void stepOrDefer(Input input) {
    if (core == null) {
      early.add(() -> step(input));
    } else {
      step(input);
    }
  }

  private void stepIfPresent(@Nullable Input input) {
    if (input != null) {
      step(input);
    }
  }

  private void step(Input input) {
    step(input, CoreInputPayload.NOTHING);
  }

  /// Passes one input to the Raft core. Returns the reason if the proposals in the payload were
  /// refused, otherwise null.
  private @Nullable Refusal step(Input input, CoreInputPayload payload) {
    return core == null || stoppedBecause != null ? notRunning() : core.step(input, payload, now);
  }

  /// The refusal for requests before the core starts or after it stops; null while it runs.
  private @Nullable Refusal notRunning() {
    return stoppedBecause == null && core == null ? new Refusal.NotLeader() : stoppedBecause;
  }

  // ---- timers

  /// Notifies the Raft core that the timer it requested has fired, so that it can check its
  /// timeouts.
  void onCoreTimer() {
    if (core != null && stoppedBecause == null) {
      core.reportAppliedIndex(now);
    }
    step(new Input.Wake());
  }

  /// Fails the requests that are past their deadline, and arms the timer for the next one.
  void expireRequests() {
    long time = environment.nanoTime();
    deadlines.fireBy(Math.min(proposals.expire(time), reads.expire(time)));
  }

  // ---- shutdown

  /// Halts the node, because a failed write leaves the log's content unknown until a restart reads
  /// it (durability.md rule D-e).
  private void haltAfterFailedWrite(IOException cause) {
    lifecycle.halt(
        "a write to the log failed ("
            + (cause.getMessage() == null ? cause : cause.getMessage())
            + "): repair the disk and restart the process; see "
            + "docs/operations/health.md#failed-write",
        cause);
  }

  @Override
  public void onFailure(Throwable cause) {
    lifecycle.halt(
        "the Raft stage threw "
            + cause
            + (cause instanceof OutOfMemoryError
                ? ": give the process more memory and restart it"
                : ": keep the data directory, report this bug, and restart the process"),
        cause);
  }

  /// Runs the shutdown task on the Raft stage, ahead of every queued item. Call it once, from any
  /// thread.
  void requestShutdown(Runnable task) {
    shutdown = task;
    wake();
  }

  private void shutDownIfRequested() {
    Runnable task = shutdown;
    if (task != null) {
      shutdown = null;
      task.run();
    }
  }

  /// Stops stepping the core and completes every outstanding proposal and read.
  void stop(Refusal refusal, String unknownOutcome) {
    stoppedBecause = refusal;
    if (core != null) {
      core.runner().stop();
    }
    deadlines.cancel();
    linger.stop();
    proposals.stop(refusal, unknownOutcome);
    reads.stop(refusal);
    outcomes.deliver(callbacks);
  }
}
