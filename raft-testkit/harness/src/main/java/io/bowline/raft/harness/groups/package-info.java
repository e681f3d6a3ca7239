/// Simulations of hosts that run many groups on a shared log. They cover quiescing, leader
/// balancing, and creating, moving and destroying replicas (docs/development.md).
@NullMarked
package io.bowline.raft.harness.groups;

import org.jspecify.annotations.NullMarked;
