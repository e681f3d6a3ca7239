/**
 * Threading utilities: a stack space check for callers' threads, batching of thread wake-ups, and
 * polling.
 */
@NullMarked
package io.bowline.raft.threads;

import org.jspecify.annotations.NullMarked;
