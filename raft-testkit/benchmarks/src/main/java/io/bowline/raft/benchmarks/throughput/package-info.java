/** Benchmarks of read modes, TLS and many clients, and the raw disk and gRPC baselines. */
@NullMarked
package io.bowline.raft.benchmarks.throughput;

import org.jspecify.annotations.NullMarked;
