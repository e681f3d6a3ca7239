/// Owns the packets, codecs and method descriptors of the wire protocol. Not part of the public
/// API.
@NullMarked
package io.bowline.raft.grpc.internal.wire;

import org.jspecify.annotations.NullMarked;
