/**
 * The simulator: shipped nodes, log and client on one thread, over a simulated disk, network and
 * clock; one seed decides a run (docs/development.md). Here stands what an embedder calls, and
 * above it only {@code junit}, {@code jqwik}, {@code campaign} and {@code picture}; the rooms below
 * are, from the lowest: {@code simulation}, {@code disk}, {@code network}, {@code service}, {@code
 * checks}, {@code cluster} and {@code faults}. Everything runs on the thread that called. Begin
 * with {@code SimulatedRun}, or with {@code SimulatedCluster} to say yourself what goes wrong.
 */
@NullMarked
package io.bowline.raft.testkit;

import org.jspecify.annotations.NullMarked;
