/// The servers and the client of each system in the comparison.
@NullMarked
package io.bowline.raft.benchmarks.peers.adapter;

import org.jspecify.annotations.NullMarked;
