/// The simulated operator of a cluster under autopilot, and the checks of the changes that follow.
@NullMarked
package io.bowline.raft.harness.autopilot;

import org.jspecify.annotations.NullMarked;
