/**
 * Traces of commands for OpenTelemetry, which is an optional dependency: only this package needs
 * it. Uses {@code model} only. Called on callers' and nodes' threads. Begin with {@code
 * OpenTelemetryTracer}.
 */
@NullMarked
package io.bowline.raft.opentelemetry;

import org.jspecify.annotations.NullMarked;
