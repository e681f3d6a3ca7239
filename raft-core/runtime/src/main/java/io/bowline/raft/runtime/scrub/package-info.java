/// Verifies stored files in the background, and repairs corrupt ones from the node's memory.
@NullMarked
package io.bowline.raft.runtime.scrub;

import org.jspecify.annotations.NullMarked;
