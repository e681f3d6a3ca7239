/// Benchmarks of read modes and watchers.
@NullMarked
package io.bowline.raft.benchmarks.throughput;

import org.jspecify.annotations.NullMarked;
