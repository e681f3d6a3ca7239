/** Benchmarks that offer a node or a cluster ten times its capacity. */
@NullMarked
package io.bowline.raft.examples.bench.overload;

import org.jspecify.annotations.NullMarked;
