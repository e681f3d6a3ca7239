/// Reads directory format version 1, for `bowline migrate`.
@NullMarked
package io.bowline.raft.storage.directory.legacy;

import org.jspecify.annotations.NullMarked;
