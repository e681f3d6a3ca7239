package io.bowline.raft.client;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.TraceContext;
import io.bowline.raft.model.Tracer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The door between a client and its tracer, which is not ours: what it throws costs one trace. */
final class GuardedClientTracer {
  private static final GuardedLogger LOG = GuardedLogger.of(GuardedClientTracer.class);

  private final Tracer tracer;
  private final GroupId group;
  private volatile boolean hasThrown;

  GuardedClientTracer(Tracer tracer, GroupId group) {
    this.tracer = tracer;
    this.group = group;
  }

  /** On the caller's thread; null if the command with that outcome is not traced. */
  @Nullable TraceContext submitted(CompletableFuture<? extends Outcome<?>> outcome) {
    try {
      Tracer.Span span = tracer.submitted(group);
      if (span == null) {
        return null;
      }
      CompletableFuture<?> unused = outcome.thenAccept(span::ended);
      return span.context();
    } catch (Exception | Error thrown) {
      if (!hasThrown) {
        hasThrown = true;
        LOG.warn(
            thrown, "the tracer of a client threw: commands go on without a trace", "group", group);
      }
      return null;
    }
  }
}
