package io.bowline.raft.storage.log;

import java.util.List;

/// The in-memory indexes and the writer of a log that was just recovered or created. Every entry in
/// the log has been fsynced.
///
/// @param sealed the completed segment files before the one being written, oldest first
record RecoveredLog(
    TermAndMembershipIndex termIndex,
    SparseLogIndex index,
    BlockWriter writer,
    List<Segment> sealed) {}
