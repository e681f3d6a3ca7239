package io.bowline.raft.model;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A group member as recorded in a membership entry.
///
/// @param id the node ID
/// @param incarnation identifies the member's data directory; null only in an initial member list
///   before bootstrap
/// @param address the transport's `host:port`, at most 65,535 bytes of UTF-8
/// @param role determines which quorums include the member
/// @param priority higher values are preferred as leader; 0 is neutral
/// @param featureLevel the highest library format level that the member can read
/// @param applicationLevel the highest application-defined level that the member supports
/// @param attributes operator-defined labels, such as a zone or an HTTP address: at most
///   [#MAX_ATTRIBUTES], each at most [#MAX_ATTRIBUTE_BYTES] bytes of UTF-8
public record Member(
    NodeId id,
    @Nullable Incarnation incarnation,
    String address,
    Role role,
    int priority,
    int featureLevel,
    int applicationLevel,
    List<String> attributes) {
  /// The maximum number of attributes per member.
  public static final int MAX_ATTRIBUTES = 16;

  /// The maximum size of an attribute in UTF-8 bytes.
  public static final int MAX_ATTRIBUTE_BYTES = 64;

  /// A membership entry stores the length of an address in 16 bits.
  private static final int MAX_ADDRESS_BYTES = 0xFFFF;

  /// A member's role in quorums. `JOINING`, `LEAVING` and `DEMOTING` occur only in a joint
  /// configuration (§6).
  public enum Role {
    /// A voter. In a joint configuration it belongs to both the old and the new voter set.
    VOTER(1),
    /// A voter being added. It belongs only to the new voter set.
    JOINING(2),
    /// A voter being removed. It belongs only to the old voter set.
    LEAVING(3),
    /// A voter becoming a learner. It belongs only to the old voter set.
    DEMOTING(4),
    /// A member that receives entries but counts toward no quorum.
    LEARNER(5);

    private final byte code;

    Role(int code) {
      this.code = (byte) code;
    }

    /// Returns the code stored in a membership entry.
    public byte code() {
      return code;
    }

    /// Returns the role for a code, or throws [NewerFormatException] if the code is unknown.
    public static Role of(byte code) {
      for (Role role : values()) {
        if (role.code == code) {
          return role;
        }
      }
      throw new NewerFormatException("member role " + code);
    }

    /// Returns whether this role votes in the new (or only) configuration.
    public boolean votesIncoming() {
      return this == VOTER || this == JOINING;
    }

    /// Returns whether this role votes in the old half of a joint configuration.
    public boolean votesOutgoing() {
      return this == VOTER || this == LEAVING || this == DEMOTING;
    }

    /// Returns whether this role votes in either configuration.
    public boolean votes() {
      return this != LEARNER;
    }

    /// Whether this role occurs in a joint configuration only.
    public boolean isJoint() {
      return this == JOINING || this == LEAVING || this == DEMOTING;
    }
  }

  /// Copies the attributes. Throws [IllegalArgumentException] if they or the address exceed the
  /// limits.
  public Member {
    int addressBytes = address.getBytes(StandardCharsets.UTF_8).length;
    if (addressBytes > MAX_ADDRESS_BYTES) {
      throw new IllegalArgumentException(
          "the address of '"
              + id
              + "' has "
              + addressBytes
              + " bytes, over the limit of "
              + MAX_ADDRESS_BYTES
              + ": use host:port");
    }
    attributes = List.copyOf(attributes);
    if (attributes.size() > MAX_ATTRIBUTES) {
      throw new IllegalArgumentException(
          attributes.size()
              + " attributes of '"
              + id
              + "' are over the limit of "
              + MAX_ATTRIBUTES);
    }
    for (String attribute : attributes) {
      int bytes = attribute.getBytes(StandardCharsets.UTF_8).length;
      if (bytes > MAX_ATTRIBUTE_BYTES) {
        throw new IllegalArgumentException(
            "attribute '"
                + attribute
                + "' of '"
                + id
                + "' has "
                + bytes
                + " bytes, over the limit of "
                + MAX_ATTRIBUTE_BYTES);
      }
    }
  }

  /// Creates a voter for an initial member list. Its incarnation (the ID of its data directory) is
  /// null until the group is bootstrapped.
  public static Member voter(NodeId id, String address) {
    return new Member(id, null, address, Role.VOTER, 0, 1, 1, List.of());
  }

  /// Returns this member's node ID and incarnation, or null if the incarnation is not yet known.
  public @Nullable Peer peer() {
    return incarnation == null ? null : new Peer(id, incarnation);
  }

  /// Returns whether the peer has this member's node ID and incarnation.
  public boolean is(Peer peer) {
    return id.equals(peer.id()) && peer.incarnation().equals(incarnation);
  }

  /// Returns a copy with the given incarnation (the ID of the member's data directory).
  public Member withIncarnation(Incarnation newIncarnation) {
    return new Member(
        id, newIncarnation, address, role, priority, featureLevel, applicationLevel, attributes);
  }

  /// Returns a copy with the given role.
  public Member as(Role next) {
    return new Member(
        id, incarnation, address, next, priority, featureLevel, applicationLevel, attributes);
  }

  /// Returns a copy with the given address.
  public Member at(String newAddress) {
    return new Member(
        id, incarnation, newAddress, role, priority, featureLevel, applicationLevel, attributes);
  }

  /// Returns a copy with the given priority and attributes.
  public Member described(int newPriority, List<String> newAttributes) {
    return new Member(
        id, incarnation, address, role, newPriority, featureLevel, applicationLevel, newAttributes);
  }

  /// Returns a copy with the given highest supported versions of the library's formats (feature
  /// level) and of the application's commands (application level).
  public Member withLevels(int features, int application) {
    return new Member(id, incarnation, address, role, priority, features, application, attributes);
  }
}
