/// The options of a simulated run, its observer and its failure.
@NullMarked
package io.bowline.raft.testkit.simulation;

import org.jspecify.annotations.NullMarked;
