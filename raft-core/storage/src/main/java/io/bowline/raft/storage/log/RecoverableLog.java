package io.bowline.raft.storage.log;

import io.bowline.raft.protocol.LogShape;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The intact prefix of a log, for offline recovery and renewal.
///
/// @param shape a summary of the blocks before the first corruption
/// @param intactUpTo the last trustworthy index (durability.md rule D-g); at most the shape's last
///   index
/// @param lastSeen the highest index that the log is known to have held
/// @param end like `lastSeen`, but without the entries that the log has overwritten
/// @param commit the commit index recorded in the last intact block
/// @param highestTerm the highest term of any entry, including overwritten and torn ones
/// @param damage a description of the corruption, or `null` if there is none
/// @param hidesEnd whether corruption, or what looks like a torn write, may hide entries after
///   `end`
/// @param lastIntactFile the file with the last intact block, or `null` if there is none
/// @param intactBytes the offset at which that block ends
public record RecoverableLog(
    LogShape shape,
    long intactUpTo,
    long lastSeen,
    long end,
    long commit,
    long highestTerm,
    @Nullable String damage,
    boolean hidesEnd,
    @Nullable Path lastIntactFile,
    long intactBytes) {}
