/**
 * The work between hosts that concerns no single group: roll calls, the balancer, errands
 * (docs/design/many-groups.md).
 */
@NullMarked
package io.bowline.raft.multigroup;

import org.jspecify.annotations.NullMarked;
