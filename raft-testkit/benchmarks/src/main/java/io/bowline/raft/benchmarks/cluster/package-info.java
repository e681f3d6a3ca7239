/// The cluster of server processes that most benchmarks measure, and their shared options.
@NullMarked
package io.bowline.raft.benchmarks.cluster;

import org.jspecify.annotations.NullMarked;
