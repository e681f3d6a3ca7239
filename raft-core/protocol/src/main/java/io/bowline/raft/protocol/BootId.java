package io.bowline.raft.protocol;

/// Identifies one start of a replica. Peers use it to detect a data directory restored from a copy
/// (identity.md rule 11).
///
/// @param counter starts at 1 and increases with each start
/// @param nonce a random value that distinguishes starts with the same counter
public record BootId(long counter, long nonce) {}
