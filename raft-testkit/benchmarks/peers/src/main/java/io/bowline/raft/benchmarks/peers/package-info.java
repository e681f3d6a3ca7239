/// Compares Bowline with other replicated systems on one machine.
@NullMarked
package io.bowline.raft.benchmarks.peers;

import org.jspecify.annotations.NullMarked;
