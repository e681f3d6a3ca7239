/// The built-in ledger service, and the injection of faults into user code.
@NullMarked
package io.bowline.raft.testkit.workload;

import org.jspecify.annotations.NullMarked;
