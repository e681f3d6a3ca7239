/// The gRPC transports for hosts and clients, their TLS configuration, and the remote admin client.
/// Start with `GrpcTransport`. Callbacks run on Netty's threads and must not block. The protocol is
/// described in docs/design/wire-protocol.md.
@NullMarked
package io.bowline.raft.grpc;

import org.jspecify.annotations.NullMarked;
