/// A JMH benchmark of the pure core, which uses APIs that applications cannot access.
@NullMarked
package io.bowline.raft.benchmarks.core;

import org.jspecify.annotations.NullMarked;
