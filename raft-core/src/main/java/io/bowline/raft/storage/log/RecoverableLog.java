package io.bowline.raft.storage.log;

import io.bowline.raft.model.LogShape;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * How much of a log is whole, for an operator's acts on a stopped directory.
 *
 * @param shape of the blocks before the first damage
 * @param wholeUpTo no index up to this one is faulty (durability D-g); at most the shape's last
 * @param lastSeen the highest index that the log is known to have held
 * @param commit the commit index that the last of these blocks names
 * @param highestTerm of any entry, also of one that was overwritten or torn
 * @param damage in words; {@code null} if there is none
 * @param wholeIn the file of the last of these blocks; {@code null} if there is none
 * @param wholeBytes where that block ends in it
 */
public record RecoverableLog(
    LogShape shape,
    long wholeUpTo,
    long lastSeen,
    long commit,
    long highestTerm,
    @Nullable String damage,
    @Nullable Path wholeIn,
    long wholeBytes) {}
