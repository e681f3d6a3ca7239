package io.bowline.raft.model;

/**
 * The span under which a command is traced, with the ids of W3C Trace Context. Only a command that
 * is sampled has one.
 *
 * @param traceHigh the first 64 bits of the trace's id
 * @param traceLow the others
 * @param span the span's id
 */
public record TraceContext(long traceHigh, long traceLow, long span) {}
