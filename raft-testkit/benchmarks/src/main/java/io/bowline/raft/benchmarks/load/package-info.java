/// Generators of closed-loop and open-loop client load.
@NullMarked
package io.bowline.raft.benchmarks.load;

import org.jspecify.annotations.NullMarked;
