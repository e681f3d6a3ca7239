/// Recognizes the directories that an unfinished rebuild from peers has left.
@NullMarked
package io.bowline.raft.storage.directory.rebuild;

import org.jspecify.annotations.NullMarked;
