package io.bowline.raft.model;

import static java.util.Objects.requireNonNull;

/// The caller that submitted a command, as `GroupBuilder.admit` sees it.
///
/// @param role how the caller was authenticated
/// @param name the client's name or the member's node ID; empty for an anonymous caller
public record Submitter(Role role, String name) {
  /// Every remote caller of a transport that does not authenticate, including other members.
  public static final Submitter ANONYMOUS = new Submitter(Role.ANONYMOUS, "");

  /// The kinds of callers.
  public enum Role {
    /// Code that calls a `RaftNode` directly, or a caller with a node's certificate.
    MEMBER,
    /// A caller with a client's certificate or token.
    CLIENT,
    /// A remote caller that was not authenticated.
    ANONYMOUS
  }

  /// Rejects null components.
  public Submitter {
    requireNonNull(role, "role");
    requireNonNull(name, "name");
  }

  /// Returns whether the role is [Role#MEMBER].
  public boolean isMember() {
    return role == Role.MEMBER;
  }
}
