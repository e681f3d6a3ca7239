/**
 * Writes, receives and reads a group's snapshot files (docs/design/formats.md). Depends on {@code
 * model} and {@code disk}. Start with {@code SnapshotFiles}.
 */
@NullMarked
package io.bowline.raft.storage.snapshot;

import org.jspecify.annotations.NullMarked;
