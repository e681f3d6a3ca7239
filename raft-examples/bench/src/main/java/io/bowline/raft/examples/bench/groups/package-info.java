/** The benchmark of hosts with many Raft groups. */
@NullMarked
package io.bowline.raft.examples.bench.groups;

import org.jspecify.annotations.NullMarked;
