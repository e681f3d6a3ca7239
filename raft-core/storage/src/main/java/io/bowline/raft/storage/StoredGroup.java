package io.bowline.raft.storage;

import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.LogShape;

/// The stored state of one Raft group in a directory that several groups share, as the host would
/// recover it at its next start.
///
/// @param identity the replica's identity
/// @param ballot the latest term and vote
/// @param log a summary of the entries, without payloads
/// @param bytes the size of the entries in the shared log
public record StoredGroup(Identity identity, Ballot ballot, LogShape log, long bytes) {}
