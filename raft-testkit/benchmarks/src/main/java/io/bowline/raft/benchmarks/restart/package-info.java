/// The benchmark of failover.
@NullMarked
package io.bowline.raft.benchmarks.restart;

import org.jspecify.annotations.NullMarked;
