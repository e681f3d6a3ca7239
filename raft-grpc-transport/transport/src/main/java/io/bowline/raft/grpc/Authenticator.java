package io.bowline.raft.grpc;

import java.util.Optional;

/// Authenticates clients by bearer token, as an alternative to a client certificate.
@FunctionalInterface
public interface Authenticator {
  /// Maps a token to a client name. Called once per stream on a transport thread, so it must be
  /// thread-safe and must not block. If it throws, the client is rejected.
  ///
  /// @param token the token that the client sent, without the `Bearer` prefix
  /// @return the client's name, or empty if the token is invalid
  Optional<String> nameOf(String token);
}
