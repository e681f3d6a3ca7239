package io.bowline.raft.model;

/// The W3C Trace Context IDs of a command's parent span. Only sampled commands have one.
///
/// @param traceHigh the high 64 bits of the trace ID
/// @param traceLow the low 64 bits of the trace ID
/// @param span the span ID
public record TraceContext(long traceHigh, long traceLow, long span) {}
