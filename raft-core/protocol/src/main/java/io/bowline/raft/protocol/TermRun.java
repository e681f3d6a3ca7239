package io.bowline.raft.protocol;

/** The entries {@code first} to {@code last}, all of one term. */
public record TermRun(long term, long first, long last) {}
