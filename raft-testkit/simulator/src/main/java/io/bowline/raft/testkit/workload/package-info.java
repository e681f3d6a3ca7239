/// The ledger that a run's second group serves, and the injection of faults into user code.
@NullMarked
package io.bowline.raft.testkit.workload;

import org.jspecify.annotations.NullMarked;
