package io.bowline.raft;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.request.Query;
import java.util.concurrent.CompletableFuture;

/** A read from a caller in this process. Its outcome completes a future. */
final class LocalQuery<C, R> extends Query {
  private final NodeRuntime runtime;
  private final StateMachineAdapter<C, R> adapter;
  private final C query;
  private final CompletableFuture<Outcome<R>> outcome = new CompletableFuture<>();

  LocalQuery(
      NodeRuntime runtime,
      StateMachineAdapter<C, R> adapter,
      C query,
      ReadMode mode,
      long deadlineNanos) {
    super(mode, 0, deadlineNanos, null);
    this.runtime = runtime;
    this.adapter = adapter;
    this.query = query;
  }

  CompletableFuture<Outcome<R>> outcome() {
    return outcome;
  }

  @Override
  protected Answer run(long lastApplied) {
    try {
      R answer = adapter.query(query);
      return new Answer(
          () -> outcome.complete(LocalOutcomeFactory.committed(runtime, lastApplied, answer)), 0);
    } catch (Exception | Error e) {
      Refusal why = StateMachineAdapter.queryFailure(e);
      return new Answer(() -> refused(why), 0);
    }
  }

  @Override
  protected void refused(Refusal refusal) {
    outcome.complete(LocalOutcomeFactory.refused(runtime, refusal));
  }
}
