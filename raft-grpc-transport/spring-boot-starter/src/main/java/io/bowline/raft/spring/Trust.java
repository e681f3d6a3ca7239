package io.bowline.raft.spring;

import io.bowline.raft.grpc.Tls;
import java.util.Optional;

/** The files of TLS that node, client and the gauge of their days share; empty for plaintext. */
record Trust(Optional<Tls> tls) {}
