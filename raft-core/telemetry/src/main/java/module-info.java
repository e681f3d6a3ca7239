/// Metrics for Micrometer, and traces for OpenTelemetry.
module io.bowline.raft.telemetry {
  requires transitive io.bowline.raft;
  requires static io.opentelemetry.api;
  requires static io.opentelemetry.context;
  requires static micrometer.core;
  requires static transitive org.jspecify;

  exports io.bowline.raft.micrometer;
  exports io.bowline.raft.opentelemetry;
}
