package io.bowline.raft.grpc;

/// Builds servers that wait for a caller's handshake for as long as it takes. The first handshake
/// of a JVM loads so many classes that it can outlast the default on a busy machine. A `RaftClient`
/// or a node then dials again, but a test that watches a single connection would see it fail.
///
/// [NoDialTimeout] does the same for the caller's side.
final class NoHelloTimeout {
  private NoHelloTimeout() {}

  static GrpcTransport.Builder builder() {
    return GrpcTransport.builder().helloTimeoutSeconds(Integer.MAX_VALUE);
  }
}
