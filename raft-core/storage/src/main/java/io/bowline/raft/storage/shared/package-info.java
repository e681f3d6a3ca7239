/// The write-ahead log shared by all groups of a host directory (docs/design/durability.md). Start
/// with `SharedLog`.
@NullMarked
package io.bowline.raft.storage.shared;

import org.jspecify.annotations.NullMarked;
