/// Owns outgoing messages, peer addresses and snapshot transfers.
@NullMarked
package io.bowline.raft.runtime.peer;

import org.jspecify.annotations.NullMarked;
