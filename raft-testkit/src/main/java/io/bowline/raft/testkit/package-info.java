/**
 * Entry points of the deterministic simulator, which runs the production node, log and client on a
 * simulated disk, network and clock. A seed determines each run, and everything executes on the
 * calling thread (docs/development.md). Use {@code SimulatedRun} for random faults or {@code
 * SimulatedCluster} for scripted ones.
 *
 * <p>This package builds on these layers, lowest first: {@code simulation}, {@code engine}, {@code
 * disk}, {@code network}, {@code service}, {@code checks}, {@code cluster} and {@code faults}. Only
 * {@code junit}, {@code jqwik}, {@code report} and {@code shrink} depend on it.
 */
@NullMarked
package io.bowline.raft.testkit;

import org.jspecify.annotations.NullMarked;
