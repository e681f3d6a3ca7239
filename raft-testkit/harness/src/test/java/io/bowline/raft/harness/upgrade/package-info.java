/**
 * Tests rolling upgrades by running two builds of the library in one simulation. {@code
 * RollingUpgrade} is the scenario, and {@code NextRelease} creates the newer build.
 */
@NullMarked
package io.bowline.raft.harness.upgrade;

import org.jspecify.annotations.NullMarked;
