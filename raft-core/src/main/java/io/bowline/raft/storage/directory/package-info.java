/**
 * The single-group directory: its lock, identity, term and vote, peer boot IDs, log and snapshots
 * (durability.md rules F0, F5, F7), and the offline operations on it. No other storage package
 * depends on this one. Start with {@code SegmentedStorage}.
 */
@NullMarked
package io.bowline.raft.storage.directory;

import org.jspecify.annotations.NullMarked;
