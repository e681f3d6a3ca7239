/**
 * Coordination between hosts that run many groups: coalesced heartbeats, leader balancing, and
 * remote creation and destruction of replicas (docs/design/architecture.md).
 */
@NullMarked
package io.bowline.raft.multigroup;

import org.jspecify.annotations.NullMarked;
