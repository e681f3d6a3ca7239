/// Writes, receives and reads a group's snapshot files (docs/design/formats.md). Depends on
/// `model`, `protocol`, `disk` and Bowline's logging. Start with `SnapshotFiles`.
@NullMarked
package io.bowline.raft.storage.snapshot;

import org.jspecify.annotations.NullMarked;
