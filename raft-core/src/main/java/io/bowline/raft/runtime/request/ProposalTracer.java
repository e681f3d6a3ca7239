package io.bowline.raft.runtime.request;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.TraceContext;
import io.bowline.raft.model.Tracer;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reports proposals to the host's tracer, if one is configured. Thread-safe. */
public final class ProposalTracer {
  private static final String SEAM = "the tracer";

  private final @Nullable Tracer tracer;
  private final GroupId group;
  private final NodeId self;
  private final GuardedEnvironment world;

  public ProposalTracer(
      @Nullable Tracer tracer, GroupId group, NodeId self, GuardedEnvironment world) {
    this.tracer = tracer;
    this.group = group;
    this.self = self;
    this.world = world;
  }

  /**
   * Lets the tracer start a span that ends with the outcome. Called on a local proposer's thread.
   */
  public void submitted(Proposal proposal, CompletableFuture<? extends Outcome<?>> outcome) {
    Tracer given = tracer;
    if (given != null) {
      world
          .foreign()
          .call(
              SEAM,
              () -> {
                Tracer.Span span = given.submitted(group);
                if (span != null) {
                  CompletableFuture<?> unused = outcome.thenAccept(span::ended);
                  arrived(proposal, span.context());
                }
              });
    }
  }

  /** Starts timing a proposal before it is queued. Does nothing if {@code parent} is null. */
  public void arrived(Proposal proposal, @Nullable TraceContext parent) {
    if (parent != null && tracer != null) {
      proposal.trace = new ProposalTrace(parent, world.nanoTime());
    }
  }

  /** Reports a completed proposal's timings. {@code failure} is null if it was committed. */
  public void ended(Proposal proposal, @Nullable Object failure) {
    ProposalTrace trace = proposal.trace;
    Tracer given = tracer;
    if (trace != null && given != null) {
      Tracer.Steps steps =
          trace.ended(group, self, world.nanoTime(), failure == null ? null : failure.toString());
      world.foreign().call(SEAM, () -> given.proposed(trace.parent(), steps));
    }
  }
}
