/**
 * Threading utilities: a stack space check for callers' threads, and batching of thread wake-ups.
 */
@NullMarked
package io.bowline.raft.threads;

import org.jspecify.annotations.NullMarked;
