/// Owns certificates, keys and access control. Not part of the public API.
@NullMarked
package io.bowline.raft.grpc.internal.tls;

import org.jspecify.annotations.NullMarked;
