/// The commands for a stopped directory of either layout. A running node uses none of them.
@NullMarked
package io.bowline.raft.storage.directory;

import org.jspecify.annotations.NullMarked;
