/// Owns the connections and streams between nodes. Not part of the public API.
@NullMarked
package io.bowline.raft.grpc.internal.peer;

import org.jspecify.annotations.NullMarked;
