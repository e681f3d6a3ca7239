package io.bowline.raft.protocol;

/// The entries `first` to `last`, all of one term.
public record TermRun(long term, long first, long last) {}
