/// The benchmark that offers a node ten times its capacity.
@NullMarked
package io.bowline.raft.benchmarks.overload;

import org.jspecify.annotations.NullMarked;
