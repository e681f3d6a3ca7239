/**
 * The work between hosts that concerns no single group: roll calls, the balancer, errands
 * (docs/design/architecture.md).
 */
@NullMarked
package io.bowline.raft.multigroup;

import org.jspecify.annotations.NullMarked;
