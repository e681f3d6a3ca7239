package io.bowline.raft.host.request;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Reply;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.request.Proposal;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A proposal from a caller in this process. Its outcome completes a future.
public final class LocalProposal<R> extends Proposal {
  private final NodeRuntime runtime;
  private final Codec<R> replies;
  private final CompletableFuture<Outcome<R>> outcome = new CompletableFuture<>();

  public LocalProposal(
      NodeRuntime runtime,
      Codec<R> replies,
      EntryType type,
      @Nullable SessionHeader session,
      Payload payload,
      long deadlineNanos) {
    super(type, session, payload, deadlineNanos, null);
    this.runtime = runtime;
    this.replies = replies;
  }

  public CompletableFuture<Outcome<R>> outcome() {
    return outcome;
  }

  @Override
  // The cast to R is safe, because the reply came from CommittedBatch.reply(R).
  @SuppressWarnings("unchecked")
  protected void committed(long index, @Nullable Object reply, @Nullable Payload encoded) {
    runtime.tracer().finishTrace(this, null);
    if (reply != null) {
      complete(index, (R) reply);
      return;
    }
    if (encoded == null) {
      throw new AssertionError("a committed proposal has neither a reply nor an encoded reply");
    }
    R decoded;
    try {
      decoded = replies.decode(encoded.view());
    } catch (Throwable e) { // the command was applied; only its reply is lost
      outcome.complete(
          new Outcome.Unknown<>(
              "the command was applied at index "
                  + index
                  + ", but its reply cannot be decoded: "
                  + e));
      return;
    }
    complete(index, decoded);
  }

  private void complete(long index, R reply) {
    Refusal rejection = reply instanceof Reply typed ? typed.refusal().orElse(null) : null;
    outcome.complete(
        rejection == null
            ? LocalOutcomeFactory.committed(runtime, index, reply)
            : new Outcome.NotCommitted<>(rejection, null));
  }

  @Override
  public void refused(Refusal refusal) {
    runtime.tracer().finishTrace(this, refusal);
    outcome.complete(LocalOutcomeFactory.refused(runtime, refusal));
  }

  @Override
  protected void unknown(String reason) {
    runtime.tracer().finishTrace(this, reason);
    outcome.complete(new Outcome.Unknown<>(reason));
  }
}
