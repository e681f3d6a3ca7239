/// Entry points of the deterministic simulator, which runs the production node, log and client on a
/// simulated disk, network and clock. A seed determines each run, and everything executes on the
/// calling thread (docs/development.md). Use `SimulatedRun` for random faults or `SimulatedCluster`
/// for scripted ones.
///
/// This package builds on these layers, lowest first: `simulation`, `engine`, `disk`, `network`,
/// `service`, `checks`, `cluster` and `faults`. Only `junit`, `jqwik`, `report` and `shrink` depend
/// on it.
@NullMarked
package io.bowline.raft.testkit;

import org.jspecify.annotations.NullMarked;
