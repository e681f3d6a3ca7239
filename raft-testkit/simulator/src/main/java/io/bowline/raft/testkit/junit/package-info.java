/// JUnit integration for the simulator. A test supplies a state machine, a workload and invariants,
/// and runs once per seed on a single thread (docs/guide/testing.md). Start with `SimTest`.
///
/// This package needs the optional JUnit dependency.
@NullMarked
package io.bowline.raft.testkit.junit;

import org.jspecify.annotations.NullMarked;
