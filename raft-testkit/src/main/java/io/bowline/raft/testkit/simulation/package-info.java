/**
 * The discrete-event engine: virtual time, the event queue, random numbers, clocks, the trace and
 * coverage counters. It is independent of the simulated disks, networks and nodes. Start with
 * {@code Simulation}.
 *
 * <p>Applications normally need only {@code RunObserver}, {@code SimulationFailure} and {@code
 * FaultArea}. The other public types exist for the rest of the testkit.
 */
@NullMarked
package io.bowline.raft.testkit.simulation;

import org.jspecify.annotations.NullMarked;
