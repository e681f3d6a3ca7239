/** Owns the apply stage, which runs the state machine and takes and restores snapshots. */
@NullMarked
package io.bowline.raft.runtime.apply;

import org.jspecify.annotations.NullMarked;
