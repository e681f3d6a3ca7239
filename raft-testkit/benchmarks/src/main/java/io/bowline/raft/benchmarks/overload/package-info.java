/** Benchmarks that offer a node or a cluster ten times its capacity. */
@NullMarked
package io.bowline.raft.benchmarks.overload;

import org.jspecify.annotations.NullMarked;
