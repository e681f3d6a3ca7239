/// Owns the linearizability checker (Herlihy and Wing, 1990), which compares a concurrent history
/// with a sequential [Model]. It runs Wing and Gong's search with Lowe's memoization for each key,
/// on one thread, and does not depend on the simulator. Start with [Model].
@NullMarked
package io.bowline.raft.testkit.linearizability;

import org.jspecify.annotations.NullMarked;
