/// Tests rolling upgrades by running two builds of the library in one simulation. `RollingUpgrade`
/// is the scenario, and `NextRelease` creates the newer build.
@NullMarked
package io.bowline.raft.harness.upgrade;

import org.jspecify.annotations.NullMarked;
