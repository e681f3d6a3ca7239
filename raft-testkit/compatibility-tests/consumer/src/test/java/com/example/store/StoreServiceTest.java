package com.example.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftMetrics;
import io.bowline.raft.RaftNode;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.micrometer.MicrometerMetrics;
import io.bowline.raft.model.Tracer;
import io.bowline.raft.opentelemetry.OpenTelemetryTracer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.opentelemetry.sdk.testing.junit5.OpenTelemetryExtension;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// Tests three nodes with the gRPC, metrics and tracing versions that the build selects.
class StoreServiceTest {
  @RegisterExtension
  static final OpenTelemetryExtension TELEMETRY = OpenTelemetryExtension.create();

  @TempDir Path data;
  private final List<RaftHost> hosts = new ArrayList<>();

  @AfterEach
  void close() {
    hosts.forEach(RaftHost::close);
  }

  @Test
  void exportsTelemetryAndSurvivesLossOfOneNode() throws Exception {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    RaftMetrics metrics = new MicrometerMetrics(registry);
    Tracer tracer = new OpenTelemetryTracer(TELEMETRY.getOpenTelemetry());
    for (int number = 1; number <= 3; number++) {
      hosts.add(StoreService.host(number, "127.0.0.1:0").metrics(metrics).tracer(tracer).open());
    }
    List<String> addresses = hosts.stream().map(RaftHost::address).toList();
    List<RaftNode<String, String>> nodes = new ArrayList<>();
    for (RaftHost host : hosts) {
      nodes.add(StoreService.group(host, data).bootstrap(StoreService.members(addresses)));
    }

    try (RaftClient<String, String> client =
        nodes.get(2).clientBuilder().timeout(Duration.ofMinutes(1)).open()) {
      assertEquals("", client.submitAndWait("city=Oslo").orElseThrow());
      String page = registry.scrape();
      hosts.getFirst().close();
      assertEquals("Oslo", client.submitAndWait("city=Bergen").orElseThrow());
      assertEquals("Bergen", client.queryAndWait("city").orElseThrow());

      for (String name :
          List.of(
              "bowline_leading{",
              "bowline_elections_total{",
              "bowline_log_fsync_seconds_bucket{")) {
        assertTrue(page.contains(name), () -> name + " is not in " + page);
      }
      assertTrue(
          TELEMETRY.getSpans().stream()
              .anyMatch(span -> span.getName().equals("bowline.replicate")));
    }
  }
}
