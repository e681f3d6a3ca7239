package io.bowline.raft.model;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// A group's members and settings. A membership takes effect as soon as its entry is appended (§6).
///
/// @param members sorted by ID; an ID appears twice while one incarnation replaces another
///   (identity.md rule 18)
/// @param settings the group-wide settings
/// @param removed the last [#MAX_REMOVED] removed replicas, oldest first; they cannot be added
///   again (identity.md rule 17)
/// @param origin the change request that produced this membership
public record Membership(
    List<Member> members, GroupSettings settings, List<Removal> removed, Origin origin) {
  /// The highest feature level that this library supports. A new group starts at this level, unless
  /// it is bootstrapped [with a lower one][#withFeatureLevel], or an initial member runs an older
  /// release. An existing group keeps its level until an operator raises it.
  public static final int FEATURE_LEVEL = 5;

  /// The maximum number of members in a group.
  public static final int MAX_MEMBERS = 64;

  /// The maximum number of removed replicas that a membership remembers.
  public static final int MAX_REMOVED = 64;

  private static final int FORMAT = 1;

  private static final Comparator<Member> ORDER =
      Comparator.comparing(Member::id)
          .thenComparingLong(m -> m.incarnation() == null ? 0 : m.incarnation().high())
          .thenComparingLong(m -> m.incarnation() == null ? 0 : m.incarnation().low());

  /// Sorts the members. Throws [IllegalArgumentException] for a duplicate, more than 64 members, or
  /// no voter.
  public Membership {
    members = sorted(Collections.unmodifiableList(new ArrayList<>(members)));
    removed =
        List.copyOf(
            removed.size() <= MAX_REMOVED
                ? removed
                : removed.subList(removed.size() - MAX_REMOVED, removed.size()));
    for (int i = 1; i < members.size(); i++) {
      Member before = members.get(i - 1);
      Member member = members.get(i);
      boolean isThird = i > 1 && members.get(i - 2).id().equals(member.id());
      if (before.id().equals(member.id()) && (isThird || !isReplacementPair(before, member))) {
        throw new IllegalArgumentException(
            "member '" + member.id() + "' is named twice: give each node an id of its own");
      }
    }
    if (members.size() > MAX_MEMBERS) {
      throw new IllegalArgumentException(members.size() + " members are over the limit of 64");
    }
    boolean hasVoter = false;
    for (Member member : members) {
      hasVoter |= member.role().votesIncoming();
    }
    if (!hasVoter) {
      throw new IllegalArgumentException("a membership needs at least one voter");
    }
  }

  /// Creates a membership with no removal history.
  public Membership(List<Member> members, GroupSettings settings) {
    this(members, settings, List.of(), Origin.NONE);
  }

  /// Whether two members may share a node ID because one is replacing the other: they must have
  /// different incarnations (data directories) and never be in the same voter set (identity.md rule
  /// 18).
  private static boolean isReplacementPair(Member one, Member other) {
    return one.incarnation() != null
        && other.incarnation() != null
        && !one.incarnation().equals(other.incarnation())
        && !(one.role().votesIncoming() && other.role().votesIncoming())
        && !(one.role().votesOutgoing() && other.role().votesOutgoing());
  }

  /// The initial voters of a new group under the default settings.
  public static Membership of(Member... members) {
    return new Membership(List.of(members), GroupSettings.defaults());
  }

  /// Returns a copy that bootstraps a group at the given feature level, or at the highest level
  /// that all initial members support if that is lower. Give every initial member the same value;
  /// if they differ, the member with the lowest ID decides. An existing group is not affected.
  ///
  /// @param level 1 to [#FEATURE_LEVEL]; a release that does not support it cannot run the group
  public Membership withFeatureLevel(int level) {
    return new Membership(
        members, settings.withLevels(level, settings.applicationLevel()), removed, origin);
  }

  /// Parses the initial voters of a new group from text such as `n1=host1:7101, n2=host2:7101`. The
  /// group gets the default settings.
  ///
  /// @throws IllegalArgumentException if a member is malformed or listed twice, or there is none
  public static Membership parse(String voters) {
    List<Member> members = new ArrayList<>();
    for (String voter : voters.split(",", -1)) {
      String[] parts = voter.split("=", -1);
      if (parts.length == 2 && !parts[1].isBlank()) {
        members.add(Member.voter(NodeId.of(parts[0].strip()), parts[1].strip()));
      } else if (!voter.isBlank()) {
        throw new IllegalArgumentException(
            "member '" + voter.strip() + "' is invalid: write ID=HOST:PORT, separated by commas");
      }
    }
    return new Membership(members, GroupSettings.defaults());
  }

  /// Returns the address of a member.
  ///
  /// @throws IllegalArgumentException if the node is not a member
  public String address(NodeId id) {
    Member member = member(id);
    if (member == null) {
      throw new IllegalArgumentException(
          "node '"
              + id
              + "' is not a member: use one of "
              + members.stream().map(Member::id).toList());
    }
    return member.address();
  }

  /// Returns the member with the node ID, or null. While a voter is being replaced by a new replica
  /// with the same ID, both are members, and this returns the old one.
  public @Nullable Member member(NodeId id) {
    Member found = null;
    for (Member member : members) {
      if (member.id().equals(id) && (found == null || member.role().votesOutgoing())) {
        found = member;
      }
    }
    return found;
  }

  /// Returns the member with the peer's node ID and incarnation, or null.
  public @Nullable Member member(Peer replica) {
    for (Member member : members) {
      if (member.is(replica)) {
        return member;
      }
    }
    return null;
  }

  /// Returns each member's ID, role and address for display.
  public List<String> describe() {
    return members.stream().map(m -> m.id() + " " + m.role() + " " + m.address()).toList();
  }

  /// Returns whether this is a joint configuration, which needs a majority of both voter sets.
  public boolean isJoint() {
    return members.stream().anyMatch(m -> m.role().isJoint());
  }

  /// Returns a copy in which the given member has the given incarnation (data directory ID).
  /// Bootstrap uses this to turn the configured member list into the group's first membership.
  public Membership naming(NodeId id, Incarnation replica) {
    return new Membership(
        members.stream().map(m -> m.id().equals(id) ? m.withIncarnation(replica) : m).toList(),
        settings,
        removed,
        origin);
  }

  /// Returns the log index at which the incarnation was removed, or empty if no removal is
  /// remembered.
  public OptionalLong removedAt(Incarnation replica) {
    for (int i = 0; i < removed.size(); i++) {
      if (removed.get(i).incarnation().equals(replica)) {
        return OptionalLong.of(removed.get(i).index());
      }
    }
    return OptionalLong.empty();
  }

  /// Returns whether the peer is a member. Both node ID and incarnation must match (identity.md
  /// rule 13).
  public boolean names(Peer peer) {
    return member(peer) != null;
  }

  /// Returns a hash of the IDs, roles, priorities and settings, on which all initial members must
  /// agree (identity.md rule 9). Excludes addresses, incarnations, attributes and levels.
  public long listHash() {
    List<Member> bare =
        members.stream()
            .map(m -> new Member(m.id(), null, "", m.role(), m.priority(), 1, 1, List.of()))
            .toList();
    return FoundingId.of(new Membership(bare, settings.withLevels(1, 1))).high();
  }

  /// The payload of a membership entry (docs/design/formats.md).
  public byte[] encode() {
    int size = 4 + 8 + 4 + 4 + 8 + 8 + 4 + 4 + 1 + 24 * removed.size() + 8 + 8 + 1;
    for (Member member : members) {
      size +=
          3 + utf8(member.id().value()).length + utf8(member.address()).length + 1 + 16 + 1 + 12;
      size++;
      for (String attribute : member.attributes()) {
        size += 1 + utf8(attribute).length;
      }
    }
    ByteBuffer out = ByteBuffer.allocate(size).order(ByteOrder.LITTLE_ENDIAN);
    out.putShort((short) FORMAT).putShort((short) members.size());
    out.putLong(settings.sessionLifetimeNanos()).putInt(settings.maxSessions());
    out.putInt(settings.maxRepliesPerSession()).putLong(settings.maxReplyBytes());
    out.putLong(settings.leaseBoundNanos()).putInt(settings.featureLevel());
    out.putInt(settings.applicationLevel());
    for (Member member : members) {
      byte[] id = utf8(member.id().value());
      byte[] address = utf8(member.address());
      out.put((byte) id.length).put(id).putShort((short) address.length).put(address);
      Incarnation incarnation = member.incarnation();
      out.put((byte) (incarnation == null ? 0 : 1));
      out.putLong(incarnation == null ? 0 : incarnation.high());
      out.putLong(incarnation == null ? 0 : incarnation.low());
      out.put(member.role().code()).putInt(member.priority());
      out.putInt(member.featureLevel()).putInt(member.applicationLevel());
      out.put((byte) member.attributes().size());
      for (String attribute : member.attributes()) {
        byte[] text = utf8(attribute);
        out.put((byte) text.length).put(text);
      }
    }
    out.put((byte) removed.size());
    for (Removal gone : removed) {
      out.putLong(gone.incarnation().high())
          .putLong(gone.incarnation().low())
          .putLong(gone.index());
    }
    out.putLong(origin.readIndex()).putLong(origin.wish()).put((byte) (origin.done() ? 1 : 0));
    return out.array();
  }

  /// Decodes the output of [#encode]. Throws [IllegalArgumentException] if it is malformed.
  public static Membership decode(ByteBuffer bytes) {
    try {
      ByteBuffer in = bytes.slice().order(ByteOrder.LITTLE_ENDIAN);
      int format = in.getShort();
      if (format != FORMAT) {
        throw new NewerFormatException("membership format " + format);
      }
      int count = in.getShort();
      GroupSettings settings =
          new GroupSettings(
              in.getLong(),
              in.getInt(),
              in.getInt(),
              in.getLong(),
              in.getLong(),
              in.getInt(),
              in.getInt());
      if (!settings.areUsable()) {
        throw new IllegalArgumentException("a membership entry has invalid settings: " + settings);
      }
      List<Member> members = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        NodeId id = NodeId.of(text(in, in.get()));
        String address = text(in, Short.toUnsignedInt(in.getShort()));
        boolean named = in.get() == 1;
        Incarnation incarnation = new Incarnation(in.getLong(), in.getLong());
        members.add(
            new Member(
                id,
                named ? incarnation : null,
                address,
                Member.Role.of(in.get()),
                in.getInt(),
                in.getInt(),
                in.getInt(),
                attributes(in)));
      }
      List<Removal> removed = removed(in);
      return new Membership(
          members, settings, removed, new Origin(in.getLong(), in.getLong(), in.get() == 1));
    } catch (java.nio.BufferUnderflowException | IndexOutOfBoundsException e) {
      throw new IllegalArgumentException("a membership entry ends too early", e);
    }
  }

  private static List<String> attributes(ByteBuffer in) {
    List<String> attributes = new ArrayList<>();
    int count = in.get();
    for (int i = 0; i < count; i++) {
      attributes.add(text(in, in.get()));
    }
    return attributes;
  }

  private static List<Removal> removed(ByteBuffer in) {
    List<Removal> removed = new ArrayList<>();
    int count = in.get();
    for (int i = 0; i < count; i++) {
      removed.add(new Removal(new Incarnation(in.getLong(), in.getLong()), in.getLong()));
    }
    return removed;
  }

  /// Sorts the members if necessary. Those of a decoded or derived membership are already in order.
  private static List<Member> sorted(List<Member> members) {
    for (int i = 1; i < members.size(); i++) {
      if (members.get(i - 1).id().compareTo(members.get(i).id()) >= 0) {
        return members.stream().sorted(ORDER).toList();
      }
    }
    return members;
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(ByteBuffer in, int length) {
    if (length < 0 || length > in.remaining()) {
      throw new IllegalArgumentException("a membership entry ends too early");
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
