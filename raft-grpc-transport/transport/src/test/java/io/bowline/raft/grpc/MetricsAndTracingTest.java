package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftException;
import io.bowline.raft.RaftNode;
import io.bowline.raft.RaftSession;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.micrometer.MicrometerMetrics;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Tracer;
import io.bowline.raft.opentelemetry.OpenTelemetryTracer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.testing.junit5.OpenTelemetryExtension;
import io.opentelemetry.sdk.trace.data.SpanData;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// Tests the metrics and traces of a running group.
class MetricsAndTracingTest {
  @RegisterExtension
  static final OpenTelemetryExtension TELEMETRY = OpenTelemetryExtension.create();

  @TempDir Path directory;
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final Tracer tracer = new OpenTelemetryTracer(TELEMETRY.getOpenTelemetry());
  private ThreeNodeCluster group;

  @BeforeEach
  void open() throws RaftException {
    MicrometerMetrics metrics = new MicrometerMetrics(registry);
    group = new ThreeNodeCluster(directory, host -> host.metrics(metrics).tracer(tracer));
  }

  @AfterEach
  void close() {
    group.close();
  }

  private static SpanData span(String name) {
    return await()
        .until(
            () ->
                TELEMETRY.getSpans().stream()
                    .filter(span -> span.getName().equals(name))
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  @Test
  void oneTraceContainsSpansFromBothCallerAndLeader() throws Exception {
    // With one follower stopped, the quorum needs the leader's fsync. Otherwise the reply can come
    // first, and the trace then has no span for the fsync.
    group.nodes.get((group.leader() + 1) % 3).close();
    Span request =
        TELEMETRY.getOpenTelemetry().getTracer("service").spanBuilder("request").startSpan();
    try (RaftClient<String, Long> client = group.client().tracer(tracer).open()) {
      Context.current().with(request).wrap(() -> client.submitAndWait("word")).call();
    }

    SpanData submit = span("bowline.submit");
    SpanData propose = span("bowline.propose");
    assertThat(submit.getParentSpanContext()).isEqualTo(request.getSpanContext());
    assertThat(propose.getParentSpanId()).isEqualTo(submit.getSpanId());
    for (String step : List.of("fsync", "replicate", "apply")) {
      SpanData span = span("bowline." + step);
      assertThat(span.getTraceId()).isEqualTo(submit.getTraceId());
      assertThat(span.getParentSpanId()).isEqualTo(propose.getSpanId());
      assertThat(span.getStartEpochNanos())
          .isBetween(propose.getStartEpochNanos(), span.getEndEpochNanos());
      assertThat(span.getEndEpochNanos()).isLessThanOrEqualTo(propose.getEndEpochNanos());
    }
    assertThat(span("bowline.apply").getStartEpochNanos())
        .isGreaterThanOrEqualTo(span("bowline.replicate").getEndEpochNanos());
  }

  @Test
  void aProposalThatAFollowerRefusesIsTracedAsAnError() {
    group.nodes.get((group.leader() + 1) % 3).propose("word").join();

    assertThat(span("bowline.propose").getStatus().getDescription()).isEqualTo("NotLeader");
    assertThat(span("bowline.submit").getStatus().getDescription()).isEqualTo("NotLeader");
    assertThat(span("bowline.submit").getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
  }

  @Test
  void throwingTracerDoesNotFailCommands() throws Exception {
    Tracer broken =
        (Tracer)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Tracer.class},
                (_, _, _) -> {
                  throw new IllegalStateException("broken");
                });
    try (ThreeNodeCluster others =
            new ThreeNodeCluster(directory.resolve("others"), host -> host.tracer(broken));
        RaftClient<String, Long> traced = others.client().tracer(tracer).open();
        RaftClient<String, Long> untraced = others.client().tracer(broken).open()) {
      assertThat(traced.submitAndWait("word")).isInstanceOf(Outcome.Committed.class);
      assertThat(untraced.submitAndWait("word")).isInstanceOf(Outcome.Committed.class);
      assertThat(others.nodes.get(others.leader()).propose("word").join())
          .isInstanceOf(Outcome.Committed.class);
    }
  }

  private double counterSum(String name, String... tags) {
    return registry.find(name).tags(tags).counters().stream()
        .mapToDouble(counter -> counter.count())
        .sum();
  }

  @Test
  void metricsReportLeadershipAndRequestCounts() {
    int at = group.leader();
    String id = group.hosts.get(at).node().value();
    RaftNode<String, Long> leader = group.nodes.get(at);
    RaftNode<String, Long> follower = group.nodes.get((at + 1) % 3);
    RaftSession<String, Long> session =
        ((Outcome.Committed<RaftSession<String, Long>>) leader.openSession().join()).reply();
    long sequence = session.nextSequence();

    session.propose(sequence, "word").join();
    session.propose(sequence, "word").join();
    leader.read("word").join();
    follower.read("word", ReadMode.anyMember()).join();
    follower.propose("word").join();

    await()
        .untilAsserted(() -> {
          assertThat(registry.get("bowline.leading").gauges())
              .filteredOn(gauge -> gauge.value() == 1)
              .singleElement()
              .matches(gauge -> id.equals(gauge.getId().getTag("node")));
          assertThat(registry.get("bowline.leader.known").gauges())
              .extracting(Gauge::value)
              .containsExactly(1.0, 1.0, 1.0);
          assertThat(registry.get("bowline.serving").gauges())
              .extracting(Gauge::value)
              .containsExactly(1.0, 1.0, 1.0);
          assertThat(counterSum("bowline.elections.total", "node", id)).isPositive();
          assertThat(counterSum("bowline.sessions.verdicts.total", "verdict", "duplicate"))
              .isEqualTo(3);
          assertThat(counterSum("bowline.reads.total", "mode", "linearizable")).isEqualTo(1);
          assertThat(counterSum("bowline.reads.total", "mode", "any_member")).isEqualTo(1);
          assertThat(counterSum("bowline.refusals.total", "reason", "not_leader")).isEqualTo(1);
          for (String timer :
              List.of(
                  "bowline.apply.seconds",
                  "bowline.log.fsync.seconds",
                  "bowline.replication.seconds")) {
            assertThat(registry.get(timer).tag("node", id).timer().count()).isPositive();
            assertThat(registry.get(timer).tag("node", id).timer().takeSnapshot().histogramCounts())
                .isNotEmpty();
          }
        });
  }
}
