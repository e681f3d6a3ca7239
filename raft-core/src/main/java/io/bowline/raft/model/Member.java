package io.bowline.raft.model;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One member as a membership entry names it.
 *
 * @param id its name
 * @param incarnation the directory that counts; {@code null} only in a list that no group was
 *     founded by yet
 * @param address where its transport listens, {@code host:port}
 * @param role what it counts for
 * @param priority higher is preferred as leader; 0 is neutral
 * @param featureLevel the newest format that it can read
 * @param applicationLevel the newest level of the application's own that it knows
 * @param attributes what its operator wants others to know of it, a zone or an HTTP address: at
 *     most {@link #MAX_ATTRIBUTES}, each of at most {@link #MAX_ATTRIBUTE_BYTES} bytes of UTF-8
 */
public record Member(
    NodeId id,
    @Nullable Incarnation incarnation,
    String address,
    Role role,
    int priority,
    int featureLevel,
    int applicationLevel,
    List<String> attributes) {
  /** So many attributes has a member at most. */
  public static final int MAX_ATTRIBUTES = 16;

  /** So long is an attribute at most, in UTF-8. */
  public static final int MAX_ATTRIBUTE_BYTES = 64;

  /**
   * The part of a member in votes and majorities; the middle three roles occur in a joint
   * configuration only (§6).
   */
  public enum Role {
    /** Votes and is counted, in both sets of a joint configuration. */
    VOTER(1),
    /** Will be a voter: counted in the incoming set only. */
    JOINING(2),
    /** Was a voter and goes: counted in the outgoing set only. */
    LEAVING(3),
    /** Was a voter and becomes a learner: counted in the outgoing set only. */
    DEMOTING(4),
    /** Receives entries, never votes and is never counted. */
    LEARNER(5);

    private final byte code;

    Role(int code) {
      this.code = (byte) code;
    }

    /** The byte in a membership entry. */
    public byte code() {
      return code;
    }

    /** The role of that byte; throws IllegalArgumentException if none is known by it. */
    public static Role of(byte code) {
      for (Role role : values()) {
        if (role.code == code) {
          return role;
        }
      }
      throw new NewerFormatException("member role " + code);
    }

    /** Counted in the incoming (or only) majority. */
    public boolean votesIncoming() {
      return this == VOTER || this == JOINING;
    }

    /** Counted in the outgoing majority of a joint configuration. */
    public boolean votesOutgoing() {
      return this == VOTER || this == LEAVING || this == DEMOTING;
    }

    /** Counted in one of the majorities at least. */
    public boolean votes() {
      return this != LEARNER;
    }

    /** Whether this role occurs in a joint configuration only. */
    public boolean isJoint() {
      return this == JOINING || this == LEAVING || this == DEMOTING;
    }
  }

  /** Keeps the attributes; refuses too many of them, and one that is too long. */
  public Member {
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

  /** A member at the first application level. */
  public Member(
      NodeId id,
      @Nullable Incarnation incarnation,
      String address,
      Role role,
      int priority,
      int featureLevel,
      List<String> attributes) {
    this(id, incarnation, address, role, priority, featureLevel, 1, attributes);
  }

  /** The same without attributes. */
  public Member(
      NodeId id,
      @Nullable Incarnation incarnation,
      String address,
      Role role,
      int priority,
      int featureLevel) {
    this(id, incarnation, address, role, priority, featureLevel, List.of());
  }

  /** A voter whose directory is not named yet. */
  public static Member voter(NodeId id, String address) {
    return new Member(id, null, address, Role.VOTER, 0, Membership.FEATURE_LEVEL);
  }

  /** The directory that counts as this member; {@code null} until one is named. */
  public @Nullable Peer peer() {
    return incarnation == null ? null : new Peer(id, incarnation);
  }

  /** Whether it is this directory that counts as the member. */
  public boolean is(Peer peer) {
    return id.equals(peer.id()) && peer.incarnation().equals(incarnation);
  }

  /** The same member, named. */
  public Member named(Incarnation heard) {
    return new Member(
        id, heard, address, role, priority, featureLevel, applicationLevel, attributes);
  }

  /** The same member in another role. */
  public Member as(Role next) {
    return new Member(
        id, incarnation, address, next, priority, featureLevel, applicationLevel, attributes);
  }

  /** The same member at another address. */
  public Member at(String place) {
    return new Member(
        id, incarnation, place, role, priority, featureLevel, applicationLevel, attributes);
  }

  /** The same member, described anew. */
  public Member described(int preference, List<String> told) {
    return new Member(
        id, incarnation, address, role, preference, featureLevel, applicationLevel, told);
  }

  /** The same member, able to do what those levels allow. */
  public Member able(int features, int application) {
    return new Member(id, incarnation, address, role, priority, features, application, attributes);
  }
}
