/// The checks at the end of a run that test only the library: the archive, autopilot's convergence,
/// idle cost and leaks.
@NullMarked
package io.bowline.raft.harness.checks;

import org.jspecify.annotations.NullMarked;
