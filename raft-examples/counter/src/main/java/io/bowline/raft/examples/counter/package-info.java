/**
 * A replicated counter service on the low-level interfaces: {@code Counters} is a state machine
 * with plain commands and its own snapshots, and {@code CounterMain} is the server. {@code Demo}
 * counts words while it kills the leader, corrupts a log and wipes a disk.
 *
 * <p>This module's README shows how to run it. For a project of your own, copy the one in
 * docs/guide/plain-raft.md instead.
 */
@NullMarked
package io.bowline.raft.examples.counter;

import org.jspecify.annotations.NullMarked;
