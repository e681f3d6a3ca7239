/** Benchmarks of failover, rolling restarts and log recovery. */
@NullMarked
package io.bowline.raft.examples.bench.restart;

import org.jspecify.annotations.NullMarked;
