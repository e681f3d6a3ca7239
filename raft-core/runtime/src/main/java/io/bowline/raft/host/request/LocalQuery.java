package io.bowline.raft.host.request;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.request.Query;
import io.bowline.raft.runtime.request.ViewCall;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A read from a caller in this process. Its outcome completes a future.
public class LocalQuery<R> extends Query {
  private final NodeRuntime runtime;
  private final Callable<R> query;
  private final CompletableFuture<Outcome<R>> outcome = new CompletableFuture<>();

  public LocalQuery(NodeRuntime runtime, Callable<R> query, ReadMode mode, long deadlineNanos) {
    super(mode, 0, deadlineNanos, null);
    this.runtime = runtime;
    this.query = query;
  }

  public CompletableFuture<Outcome<R>> outcome() {
    return outcome;
  }

  @Override
  protected Answer run(long lastApplied) {
    try {
      R answer = query.call();
      return new Answer(
          () -> outcome.complete(LocalOutcomeFactory.committed(runtime, lastApplied, answer)), 0);
    } catch (Exception | Error e) {
      Refusal why = UserCodeRefusals.queryFailure(runtime, e);
      return new Answer(() -> refused(why), 0);
    }
  }

  @Override
  protected @Nullable ViewCall<?, ?> view() {
    return query instanceof ViewCall<?, ?> call ? call : null;
  }

  @Override
  protected boolean isAbandoned(long nowNanos) {
    return super.isAbandoned(nowNanos) || outcome.isDone();
  }

  @Override
  public void refused(Refusal refusal) {
    outcome.complete(LocalOutcomeFactory.refused(runtime, refusal));
  }
}
