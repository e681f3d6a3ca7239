/// Owns address resolution, event loops, timers and send buffers. Not part of the public API.
@NullMarked
package io.bowline.raft.grpc.internal.net;

import org.jspecify.annotations.NullMarked;
