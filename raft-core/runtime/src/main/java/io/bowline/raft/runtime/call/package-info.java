/// What a node and a state machine exchange about calls to other systems.
@NullMarked
package io.bowline.raft.runtime.call;

import org.jspecify.annotations.NullMarked;
