/// The discrete-event engine: virtual time, the event queue, random numbers, clocks, the trace and
/// coverage counters. It is independent of the simulated disks, networks and nodes. Start with
/// `Simulation`.
@NullMarked
package io.bowline.raft.testkit.engine;

import org.jspecify.annotations.NullMarked;
