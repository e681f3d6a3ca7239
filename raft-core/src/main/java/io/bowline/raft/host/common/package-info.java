/**
 * The types that all host services use: the view of the open groups, and the sender of host
 * messages.
 */
@NullMarked
package io.bowline.raft.host.common;

import org.jspecify.annotations.NullMarked;
