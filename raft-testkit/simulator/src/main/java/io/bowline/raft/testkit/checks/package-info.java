/// Owns the checkers that verify the invariants of a simulation run. They observe the run without
/// changing it, and all run on the simulation thread. A slot is the zero-based number of a
/// simulated machine, and times are virtual nanoseconds.
///
/// Each subpackage has one subject; start with `safety` and `calls`. They are internal to the
/// testkit and may change in any release.
@NullMarked
package io.bowline.raft.testkit.checks;

import org.jspecify.annotations.NullMarked;
