package io.bowline.raft.grpc;

import java.util.Locale;

/// The identity of the remote side of a stream, authenticated by certificate or token.
///
/// @param role determines which services the caller may use
/// @param name the client or operator name, or the node ID for a node
public record Caller(Role role, String name) {
  /// The roles that a certificate can grant.
  public enum Role {
    /// A current or future member. It may send Raft messages under its ID and act as a client.
    NODE,
    /// An application client. It may submit commands and queries.
    CLIENT,
    /// An operator. It may inspect and change membership and leadership and take backups, but may
    /// not submit commands or queries.
    ADMIN
  }

  @Override
  public String toString() {
    return role.name().toLowerCase(Locale.ROOT) + " '" + name + "'";
  }
}
