package io.bowline.raft;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Reach;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.request.AppliedIndexWatch;
import java.util.concurrent.CompletableFuture;

/** A pending {@link RaftNode#watch} call. Its outcome completes a future. */
final class LocalWatch extends AppliedIndexWatch {
  private final RaftNode<?, ?> node;
  private final long watched;
  private final CompletableFuture<Outcome<Long>> outcome = new CompletableFuture<>();

  LocalWatch(RaftNode<?, ?> node, long index, Reach reach, long deadlineNanos) {
    super(index, reach, deadlineNanos);
    this.node = node;
    this.watched = index;
  }

  CompletableFuture<Outcome<Long>> outcome() {
    return outcome;
  }

  @Override
  protected Answer run(long lastApplied) {
    Outcome<Long> reached = new Outcome.Committed<>(node.founding(), watched, watched);
    return new Answer(() -> outcome.complete(reached), 0);
  }

  @Override
  protected void refused(Refusal refusal) {
    outcome.complete(node.refused(refusal));
  }
}
