package io.bowline.raft.spring;

import io.bowline.raft.grpc.Tls;
import java.util.Optional;

/// The TLS configuration shared by the node, the client and the certificate expiry gauge. Empty for
/// plaintext.
record SharedTls(Optional<Tls> tls) {}
