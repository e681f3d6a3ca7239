/// Benchmarks of failover, rolling restarts and log recovery.
@NullMarked
package io.bowline.raft.benchmarks.restart;

import org.jspecify.annotations.NullMarked;
