package io.bowline.raft.runtime.request;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.TraceContext;
import io.bowline.raft.model.Tracer;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Reports proposals to the host's tracer, if one is configured. Thread-safe.
public final class ProposalTracer {
  private static final String SOURCE = "the tracer";

  private final @Nullable Tracer tracer;
  private final GroupId group;
  private final NodeId self;
  private final GuardedEnvironment environment;

  public ProposalTracer(
      @Nullable Tracer tracer, GroupId group, NodeId self, GuardedEnvironment environment) {
    this.tracer = tracer;
    this.group = group;
    this.self = self;
    this.environment = environment;
  }

  /// Lets the tracer start a span that lasts until the proposal completes. Called on the
  /// application thread that submits the proposal.
  public void onSubmitted(Proposal proposal, CompletableFuture<? extends Outcome<?>> outcome) {
    Tracer configured = tracer;
    if (configured != null) {
      environment
          .guard()
          .call(
              SOURCE,
              () -> {
                Tracer.Span span = configured.submitted(group);
                if (span != null) {
                  CompletableFuture<?> _ = outcome.thenAccept(span::ended);
                  startTrace(proposal, span.context());
                }
              });
    }
  }

  /// Starts timing a proposal before it is queued. Does nothing if `parent` is null.
  public void startTrace(Proposal proposal, @Nullable TraceContext parent) {
    if (parent != null && tracer != null) {
      proposal.trace = new ProposalTrace(parent, environment.nanoTime());
    }
  }

  /// Reports a completed proposal's timings. Only the kind of a failure is traced, because its text
  /// can quote a request.
  ///
  /// @param failure a refusal, the reason for an unknown outcome, or null if it was committed
  public void finishTrace(Proposal proposal, @Nullable Object failure) {
    ProposalTrace trace = proposal.trace;
    Tracer configured = tracer;
    if (trace != null && configured != null) {
      String kind = failure instanceof Refusal ? failure.getClass().getSimpleName() : "Unknown";
      Tracer.Steps steps =
          trace.finish(group, self, environment.nanoTime(), failure == null ? null : kind);
      environment.guard().call(SOURCE, () -> configured.proposed(trace.parent(), steps));
    }
  }
}
