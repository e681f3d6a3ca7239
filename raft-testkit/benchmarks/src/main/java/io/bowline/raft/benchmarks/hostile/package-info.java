/// The benchmark that sends hostile traffic to its own local cluster.
@NullMarked
package io.bowline.raft.benchmarks.hostile;

import org.jspecify.annotations.NullMarked;
