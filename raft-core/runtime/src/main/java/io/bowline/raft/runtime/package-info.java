/// Owns a node's lifecycle and the Raft stage, which feeds inputs to the core and executes its
/// effects. The subpackages hold the other stages, each of which runs on one thread at a time.
/// Threads, time and randomness come only from `NodeEnvironment`.
///
/// Start reading at `NodeRuntime` and `NodeLoop`.
@NullMarked
package io.bowline.raft.runtime;

import org.jspecify.annotations.NullMarked;
