/**
 * Runs simulations over many seeds, shrinks failures, and measures bug detection with seeded bugs.
 * This package drives the simulator only through {@code RunPlan} and {@code SimulatedRun}. Each run
 * is single-threaded, and a campaign executes several in parallel. Start with {@code Campaign}.
 */
@NullMarked
package io.bowline.raft.testkit.campaign;

import org.jspecify.annotations.NullMarked;
