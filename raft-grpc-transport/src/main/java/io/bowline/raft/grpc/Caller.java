package io.bowline.raft.grpc;

import java.util.Locale;

/**
 * The other end of a stream, as its certificate or its token has proved it.
 *
 * @param name of a node its id
 */
public record Caller(Role role, String name) {
  /** The parts that a certificate can give. */
  public enum Role {
    /** A member, or one to be: it may speak Raft under its id, and be a client. */
    NODE,
    /** It may write and read. */
    CLIENT,
    /** It may see and change members and leaders, and take backups; it is no client. */
    ADMIN
  }

  @Override
  public String toString() {
    return role.name().toLowerCase(Locale.ROOT) + " '" + name + "'";
  }
}
