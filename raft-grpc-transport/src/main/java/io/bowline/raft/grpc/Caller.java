package io.bowline.raft.grpc;

import com.google.common.hash.Hashing;
import io.bowline.raft.model.SessionOpening;
import java.nio.charset.StandardCharsets;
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

  /** The name of its sessions; one that an authenticator has given may be anything. */
  String sessionName() {
    String plain = role.name().toLowerCase(Locale.ROOT) + "/" + name;
    return SessionOpening.isName(plain)
        ? plain
        : "#" + Hashing.sha256().hashString(plain, StandardCharsets.UTF_8);
  }

  @Override
  public String toString() {
    return role.name().toLowerCase(Locale.ROOT) + " '" + name + "'";
  }
}
