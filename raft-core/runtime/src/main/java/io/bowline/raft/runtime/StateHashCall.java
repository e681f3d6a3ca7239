package io.bowline.raft.runtime;

import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.StateHash;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.runtime.apply.StateHasher;
import io.bowline.raft.runtime.apply.StateScanQueue;
import io.bowline.raft.runtime.compare.HashReport;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.request.Proposal;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// One call for a hash of the state, whose result goes to the comparator. An operator's call
/// submits the request to the [StateHasher], proposes the no-op on a leader, and limits the wait
/// for that no-op. Thread-safe.
public final class StateHashCall {
  private final NodeRuntime runtime;
  private final LongConsumer progress;
  private final CompletableFuture<Outcome<StateHash>> outcome = new CompletableFuture<>();
  private volatile boolean isCaptured;

  private StateHashCall(NodeRuntime runtime, LongConsumer progress) {
    this.runtime = runtime;
    this.progress = progress;
  }

  /// Starts a call. Its future completes on the callback executor, and may be cancelled.
  public static CompletableFuture<Outcome<StateHash>> start(
      NodeRuntime runtime, long afterIndex, long timeoutNanos, LongConsumer progress) {
    StateHashCall call = new StateHashCall(runtime, progress);
    CompletableFuture<Outcome<StateHash>> result = new CompletableFuture<>();
    var _ = call.outcome.thenAccept(done -> call.deliver(done, result));
    var _ = result.whenComplete((_, _) -> call.outcome.cancel(false));
    Refusal refusal = runtime.unavailable();
    if (refusal == null) {
      refusal = call.submit(afterIndex, timeoutNanos);
    }
    if (refusal != null) {
      call.refuse(refusal);
    }
    return result;
  }

  /// Makes a node that has not started yet hash its state every day, and after disputed replies.
  public static void enableAutomatic(NodeRuntime runtime, StateScanQueue hostScans) {
    runtime
        .stateHasher()
        .enableAutomatic(
            new StateHasher.Schedule(
                runtime.setup().group(),
                runtime.setup().storage().log().lastTime(),
                hostScans,
                runtime.comparator()::areRepliesDisputed,
                () -> new StateHashCall(runtime, _ -> {}).automaticRequest()));
    runtime
        .comparator()
        .onOutvotedReport(() -> {
          if (runtime.stateHasher().wantsNoOp()) {
            // After a refusal, the member's next report causes another attempt.
            var _ = new StateHashCall(runtime, _ -> {}).proposeNoOp();
          }
        });
  }

  /// Nobody waits for the outcome, so only the comparator and the node's status receive it.
  private StateHasher.Request automaticRequest() {
    var _ = outcome.thenAccept(this::report);
    var _ = outcome.thenAccept(this::trackFailure);
    return new StateHasher.Request(
        Objects.requireNonNull(runtime.bootstrapId()), Long.MAX_VALUE, progress, outcome);
  }

  private @Nullable Refusal submit(long afterIndex, long timeoutNanos) {
    StateHasher.Request request =
        new StateHasher.Request(
            Objects.requireNonNull(runtime.bootstrapId()), afterIndex, this::onProgress, outcome);
    Refusal refusal = runtime.stateHasher().submit(request);
    if (refusal != null) {
      return refusal;
    }
    NodeSetup setup = runtime.setup();
    long now = setup.environment().nanoTime();
    Runnable cancelTimer =
        setup.environment().schedule(now + timeoutNanos, () -> onTimeout(afterIndex));
    var _ = outcome.whenComplete((_, _) -> cancelTimer.run());
    var _ = outcome.thenAccept(this::trackFailure);
    return proposeNoOp();
  }

  /// Does nothing on a follower.
  private @Nullable Refusal proposeNoOp() {
    NodeSetup setup = runtime.setup();
    long deadline = setup.environment().nanoTime() + setup.config().callTimeoutNanos();
    return runtime.view().role() == NodeRole.LEADER
        ? runtime.propose(List.of(new NoOp(deadline)), false)
        : null;
  }

  /// The hasher refuses an accepted request as invalid only if the state cannot be read.
  private void trackFailure(Outcome<StateHash> done) {
    switch (done) {
      case Outcome.Committed<StateHash> _ -> runtime.guard().failures().clear(Work.COMPARISON);
      case Outcome.NotCommitted<StateHash>(Refusal.Invalid invalid, _) ->
          runtime.guard().failures().record(Work.COMPARISON, invalid.toString());
      case Outcome.NotCommitted<StateHash> _, Outcome.Unknown<StateHash> _ -> {}
    }
  }

  private void onProgress(long bytes) {
    isCaptured = true;
    runtime.callbacks().execute(() -> progress.accept(bytes));
  }

  private void onTimeout(long afterIndex) {
    if (!isCaptured) {
      refuse(
          new Refusal.TimedOut(
              "this replica has not applied a no-op after index "
                  + afterIndex
                  + " in time. It has applied index "
                  + runtime.lastApplied()));
    }
  }

  private void refuse(Refusal refusal) {
    outcome.complete(new Outcome.NotCommitted<>(refusal, null));
  }

  private void deliver(Outcome<StateHash> done, CompletableFuture<Outcome<StateHash>> result) {
    report(done);
    runtime.callbacks().execute(() -> result.complete(done));
  }

  private void report(Outcome<StateHash> done) {
    if (done instanceof Outcome.Committed<StateHash> hashed) {
      long prefix = HexFormat.fromHexDigitsToLong(hashed.reply().sha256(), 0, 16);
      runtime
          .comparator()
          .onStateHashed(new HashReport.State(hashed.index(), hashed.reply().version(), prefix));
    }
  }

  /// The entry at which all replicas capture their states.
  private final class NoOp extends Proposal {
    NoOp(long deadlineNanos) {
      super(EntryType.NO_OP, null, Payload.EMPTY, deadlineNanos, null);
    }

    @Override
    protected void committed(long index, @Nullable Object reply, @Nullable Payload encoded) {}

    @Override
    protected void refused(Refusal refusal) {
      if (!isCaptured) {
        refuse(refusal);
      }
    }

    /// The entry may still commit, and so will the no-op of a new leader.
    @Override
    protected void unknown(String reason) {}
  }
}
