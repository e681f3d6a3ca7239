package io.bowline.raft.client;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.TraceContext;
import io.bowline.raft.model.Tracer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Wraps the user's tracer so that an exception from it loses only one trace. Thread-safe.
final class GuardedClientTracer {
  private static final GuardedLogger LOG = GuardedLogger.of(GuardedClientTracer.class);

  private final Tracer tracer;
  private final GroupId group;
  private volatile boolean hasThrown;

  GuardedClientTracer(Tracer tracer, GroupId group) {
    this.tracer = tracer;
    this.group = group;
  }

  /// Starts a span on the caller's thread that ends with the outcome. Returns null if the command
  /// is not traced.
  @Nullable TraceContext submitted(CompletableFuture<? extends Outcome<?>> outcome) {
    try {
      Tracer.Span span = tracer.submitted(group);
      if (span == null) {
        return null;
      }
      CompletableFuture<?> _ = outcome.thenAccept(span::ended);
      return span.context();
    } catch (Exception | Error thrown) {
      if (!hasThrown) {
        hasThrown = true;
        LOG.warn(
            thrown,
            "client tracer threw an exception: affected commands are sent without a" + " trace",
            "group",
            group);
      }
      return null;
    }
  }
}
