package io.bowline.raft.host.request;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Reach;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.request.AppliedIndexWatch;
import java.util.concurrent.CompletableFuture;

/// A pending `RaftNode.watch` call. Its outcome completes a future.
public final class LocalAppliedIndexWatch extends AppliedIndexWatch {
  private final NodeRuntime runtime;
  private final long watched;
  private final CompletableFuture<Outcome<Long>> outcome = new CompletableFuture<>();

  public LocalAppliedIndexWatch(NodeRuntime runtime, long index, Reach reach, long deadlineNanos) {
    super(index, reach, deadlineNanos);
    this.runtime = runtime;
    this.watched = index;
  }

  public CompletableFuture<Outcome<Long>> outcome() {
    return outcome;
  }

  @Override
  protected Answer run(long lastApplied) {
    Outcome<Long> reached = LocalOutcomeFactory.committed(runtime, watched, watched);
    return new Answer(() -> outcome.complete(reached), 0);
  }

  @Override
  public void refused(Refusal refusal) {
    outcome.complete(LocalOutcomeFactory.refused(runtime, refusal));
  }
}
