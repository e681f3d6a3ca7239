/// Defines the simulator's faults, generates them from a seed or a schedule, and injects and undoes
/// them. Start with `Fault`.
///
/// The faults and `FaultSchedule` are intended for users. Other types are public only for the rest
/// of the testkit and Bowline's own test harness, and may change in any release.
@NullMarked
package io.bowline.raft.testkit.faults;

import org.jspecify.annotations.NullMarked;
