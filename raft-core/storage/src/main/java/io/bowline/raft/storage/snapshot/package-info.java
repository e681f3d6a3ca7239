/**
 * Writes, receives and reads a group's snapshot files (docs/design/formats.md). Depends on {@code
 * model}, {@code protocol}, {@code disk} and Bowline's logging. Start with {@code SnapshotFiles}.
 */
@NullMarked
package io.bowline.raft.storage.snapshot;

import org.jspecify.annotations.NullMarked;
