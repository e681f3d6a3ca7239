/// Threading utilities: checks for stack and heap space, a count of dead threads, and batching of
/// thread wake-ups.
@NullMarked
package io.bowline.raft.threads;

import org.jspecify.annotations.NullMarked;
