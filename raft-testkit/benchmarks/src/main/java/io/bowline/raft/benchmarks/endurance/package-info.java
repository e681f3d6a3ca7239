/** Benchmarks that watch memory, disk use and elections during minutes of load. */
@NullMarked
package io.bowline.raft.benchmarks.endurance;

import org.jspecify.annotations.NullMarked;
