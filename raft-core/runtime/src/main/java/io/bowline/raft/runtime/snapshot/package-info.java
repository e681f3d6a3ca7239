/// Takes and restores snapshots. Start with `SnapshotStore`.
@NullMarked
package io.bowline.raft.runtime.snapshot;

import org.jspecify.annotations.NullMarked;
