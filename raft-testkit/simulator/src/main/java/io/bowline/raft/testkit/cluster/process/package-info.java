/// The parts that a simulated process plugs into the production node: environment, metrics, state
/// machine and local callers.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.cluster.process;

import org.jspecify.annotations.NullMarked;
