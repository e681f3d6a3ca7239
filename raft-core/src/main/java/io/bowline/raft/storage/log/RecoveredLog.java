package io.bowline.raft.storage.log;

import java.util.List;

/**
 * The indexes and writer of a recovered or new log, all of which is durable.
 *
 * @param sealed the segments before the active one, oldest first
 */
record RecoveredLog(
    TermAndMembershipIndex termIndex,
    SparseLogIndex index,
    BlockWriter writer,
    List<Segment> sealed) {}
