/// Writes, recovers and reads the log of a single group. Segment files contain blocks, and blocks
/// contain one frame per entry (docs/design/formats.md, durability.md rules F1 to F6). Depends on
/// `model`, `protocol`, `disk`, `logging` and `storage`. One thread writes; reads may be
/// concurrent. Start with `LogDirectory`.
@NullMarked
package io.bowline.raft.storage.log;

import org.jspecify.annotations.NullMarked;
