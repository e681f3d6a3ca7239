/** One log for all groups of a host directory (docs/design/durability.md). */
@NullMarked
package io.bowline.raft.storage.shared;

import org.jspecify.annotations.NullMarked;
