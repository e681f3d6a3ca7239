/** Takes and restores snapshots. Start with {@code SnapshotStore}. */
@NullMarked
package io.bowline.raft.runtime.snapshot;

import org.jspecify.annotations.NullMarked;
