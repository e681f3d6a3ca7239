/// Benchmarks of read modes, watchers and many clients.
@NullMarked
package io.bowline.raft.benchmarks.throughput;

import org.jspecify.annotations.NullMarked;
