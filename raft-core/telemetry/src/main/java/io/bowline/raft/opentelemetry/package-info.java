/// Traces commands through [OpenTelemetryTracer], which runs on caller and node threads.
/// OpenTelemetry is an optional dependency that only this package needs.
@NullMarked
package io.bowline.raft.opentelemetry;

import org.jspecify.annotations.NullMarked;
