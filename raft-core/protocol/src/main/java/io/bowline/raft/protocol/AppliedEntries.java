package io.bowline.raft.protocol;

/// Log entries that a replica has applied, and its clocks. The clocks were read after the applied
/// index that accompanies this reply, so every entry up to that index was applied before them.
///
/// @param entries consecutive entries of the raw log, which includes duplicates and refused
///   commands
/// @param clockMillis the node's wall clock, in milliseconds since the Unix epoch
/// @param replicatedTime an estimate of the current replicated time, in nanoseconds
public record AppliedEntries(EntryBatch entries, long clockMillis, long replicatedTime) {}
