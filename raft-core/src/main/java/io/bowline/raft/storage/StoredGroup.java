package io.bowline.raft.storage;

import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.LogShape;

/**
 * One group in a host directory, as the next start would recover it.
 *
 * @param identity the replica's identity
 * @param ballot the latest term and vote
 * @param log a summary of the entries, without payloads
 * @param bytes the size of the entries in the shared log
 */
public record StoredGroup(Identity identity, Ballot ballot, LogShape log, long bytes) {}
