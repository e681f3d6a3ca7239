/**
 * JMH microbenchmarks without disk, network or threads. {@code CoreBenchmark} uses internal APIs
 * that applications cannot access.
 */
@NullMarked
package io.bowline.raft.benchmarks.core;

import org.jspecify.annotations.NullMarked;
