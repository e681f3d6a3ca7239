/// Owns the handshake that verifies the identity of a peer before Raft messages flow.
@NullMarked
package io.bowline.raft.runtime.handshake;

import org.jspecify.annotations.NullMarked;
