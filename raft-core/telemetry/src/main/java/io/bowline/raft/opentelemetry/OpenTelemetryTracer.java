package io.bowline.raft.opentelemetry;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.TraceContext;
import io.bowline.raft.model.Tracer;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanId;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceId;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Context;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// Traces commands with OpenTelemetry. The caller records a `bowline.submit` span. For each
/// attempt, the leader records `bowline.propose` with the children `bowline.fsync`,
/// `bowline.replicate` and `bowline.apply`. The first is absent if the leader replies before its
/// own fsync ends. The SDK's sampler decides at the submit span. Thread-safe.
public final class OpenTelemetryTracer implements Tracer {
  private static final int HEX_DIGITS = 16;

  private final io.opentelemetry.api.trace.Tracer spans;

  /// Creates a tracer to pass to `RaftHost.Builder.tracer` or `RaftClientBuilder.tracer`.
  public OpenTelemetryTracer(OpenTelemetry telemetry) {
    this.spans = telemetry.getTracer("io.bowline.raft");
  }

  @Override
  public @Nullable Span submitted(GroupId group) {
    var span =
        spans
            .spanBuilder("bowline.submit")
            .setSpanKind(SpanKind.CLIENT)
            .setAttribute("bowline.group", group.value())
            .startSpan();
    if (span.getSpanContext().isSampled()) {
      return new Submitted(span);
    }
    span.end();
    return null;
  }

  private record Submitted(io.opentelemetry.api.trace.Span span) implements Span {
    @Override
    public TraceContext context() {
      SpanContext ids = span.getSpanContext();
      return new TraceContext(
          parseHex(ids.getTraceId(), 0),
          parseHex(ids.getTraceId(), HEX_DIGITS),
          parseHex(ids.getSpanId(), 0));
    }

    private static long parseHex(String hex, int from) {
      return Long.parseUnsignedLong(hex, from, from + HEX_DIGITS, 16);
    }

    @Override
    public void ended(Outcome<?> outcome) {
      if (outcome instanceof Outcome.Committed<?> done) {
        span.setAttribute("bowline.index", done.index());
      } else {
        // Only the kind is traced, because a rejection's text can quote stored data.
        Object kind =
            outcome instanceof Outcome.NotCommitted<?> refused ? refused.refusal() : outcome;
        span.setStatus(StatusCode.ERROR, kind.getClass().getSimpleName());
      }
      span.end();
    }
  }

  @Override
  public void proposed(TraceContext parent, Steps steps) {
    Instant now = Instant.now();
    Instant arrived = now.minusNanos(steps.nanos());
    var span =
        spans
            .spanBuilder("bowline.propose")
            .setParent(remote(parent))
            .setSpanKind(SpanKind.SERVER)
            .setStartTimestamp(arrived)
            .setAttribute("bowline.group", steps.group().value())
            .setAttribute("bowline.node", steps.node().value())
            .setAttribute("bowline.index", steps.index())
            .startSpan();
    for (Step step : steps.steps()) {
      spans
          .spanBuilder("bowline." + step.name())
          .setParent(Context.root().with(span))
          .setStartTimestamp(arrived.plusNanos(step.fromNanos()))
          .startSpan()
          .end(arrived.plusNanos(step.toNanos()));
    }
    if (steps.failure() != null) {
      span.setStatus(StatusCode.ERROR, steps.failure());
    }
    span.end(now);
  }

  private static Context remote(TraceContext parent) {
    SpanContext ids =
        SpanContext.createFromRemoteParent(
            TraceId.fromLongs(parent.traceHigh(), parent.traceLow()),
            SpanId.fromLong(parent.span()),
            TraceFlags.getSampled(),
            TraceState.getDefault());
    return Context.root().with(io.opentelemetry.api.trace.Span.wrap(ids));
  }
}
