package io.bowline.raft.storage;

import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.LogShape;

/**
 * One group of a host directory, as the next start will find it.
 *
 * @param identity whose it is
 * @param ballot the newest term, and the vote in it
 * @param log its entries, without their content
 * @param bytes what they take in the shared log
 */
public record StoredGroup(Identity identity, Ballot ballot, LogShape log, long bytes) {}
