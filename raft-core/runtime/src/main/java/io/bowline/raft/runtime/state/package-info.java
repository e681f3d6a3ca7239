/// The contracts between the apply stage, the state machine and the store that keeps its state.
@NullMarked
package io.bowline.raft.runtime.state;

import org.jspecify.annotations.NullMarked;
