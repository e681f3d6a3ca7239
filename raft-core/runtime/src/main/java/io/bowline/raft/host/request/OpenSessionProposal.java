package io.bowline.raft.host.request;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.request.Proposal;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// A proposal that opens a client session for a caller in this process. The index of its log entry
/// becomes the session ID.
///
/// @param <S> the session object that the caller receives
public final class OpenSessionProposal<S> extends Proposal {
  private final NodeRuntime runtime;
  private final LongFunction<S> newSession;
  private final CompletableFuture<Outcome<S>> outcome = new CompletableFuture<>();

  public OpenSessionProposal(
      NodeRuntime runtime, SessionKey key, LongFunction<S> newSession, long deadlineNanos) {
    super(EntryType.SESSION_OPEN, null, key.payload(), deadlineNanos, null);
    this.runtime = runtime;
    this.newSession = newSession;
  }

  public CompletableFuture<Outcome<S>> outcome() {
    return outcome;
  }

  @Override
  protected void committed(long index, @Nullable Object reply, @Nullable Payload encoded) {
    outcome.complete(LocalOutcomeFactory.committed(runtime, index, newSession.apply(index)));
  }

  @Override
  public void refused(Refusal refusal) {
    outcome.complete(LocalOutcomeFactory.refused(runtime, refusal));
  }

  @Override
  protected void unknown(String reason) {
    outcome.complete(new Outcome.Unknown<>(reason));
  }
}
