package io.bowline.raft.storage.log;

import java.util.List;

/**
 * A log that was read back or just made, durable as a whole, and its open end.
 *
 * @param sealed the segments before the open one, oldest first
 */
record RecoveredLog(
    TermAndMembershipIndex outline,
    SparseLogIndex index,
    BlockWriter writer,
    List<Segment> sealed) {}
