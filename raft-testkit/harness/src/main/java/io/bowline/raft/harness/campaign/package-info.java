/// Runs many seeds in parallel, and compiles seeded bugs. Start with `Campaign`.
@NullMarked
package io.bowline.raft.harness.campaign;

import org.jspecify.annotations.NullMarked;
