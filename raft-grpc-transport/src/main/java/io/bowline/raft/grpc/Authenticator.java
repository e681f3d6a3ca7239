package io.bowline.raft.grpc;

import java.util.Optional;

/** Knows clients by a token, where they have no certificate. */
@FunctionalInterface
public interface Authenticator {
  /**
   * Once for each stream, on a thread of the transport: it must not block. What it throws refuses
   * the client.
   *
   * @param token as the client has sent it
   * @return the client's name; empty if the token proves nothing
   */
  Optional<String> nameOf(String token);
}
