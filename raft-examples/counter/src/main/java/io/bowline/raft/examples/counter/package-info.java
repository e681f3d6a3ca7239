/// A replicated counter service on the low-level interfaces: `Counters` is a state machine with
/// plain commands and its own snapshots, and `CounterMain` is the server. `Demo` counts words while
/// it kills the leader, corrupts a log and wipes a disk.
///
/// This module's README shows how to run it. For a project of your own, copy the one in
/// docs/guide/plain-raft.md instead.
@NullMarked
package io.bowline.raft.examples.counter;

import org.jspecify.annotations.NullMarked;
