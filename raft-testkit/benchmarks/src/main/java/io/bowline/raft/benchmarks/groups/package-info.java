/// The benchmark of hosts with many Raft groups.
@NullMarked
package io.bowline.raft.benchmarks.groups;

import org.jspecify.annotations.NullMarked;
