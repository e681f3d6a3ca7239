/**
 * A group's snapshots on disk (docs/design/formats.md): written, received from a leader, and read.
 * Uses {@code model} and {@code disk}. Begin with {@code SnapshotFiles}.
 */
@NullMarked
package io.bowline.raft.storage.snapshot;

import org.jspecify.annotations.NullMarked;
