package io.bowline.raft.runtime.peer;

import io.bowline.raft.core.ProspectiveMember;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.transport.Transport;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of each member: the one that the membership in force names, and others at which it
 * may be tried. The transport is told of each change.
 */
public final class PeerAddresses {
  private final GroupId group;
  private final NodeId self;
  private final Transport transport;
  private final UserCodeGuard foreign;
  private final @Nullable Membership hints;
  private volatile Membership membership;

  /** Nodes that shall become members, and where they are said to be. */
  private List<ProspectiveMember> sought = List.of();

  private boolean dialsNobody;

  /**
   * Tells nobody yet.
   *
   * @param hints a membership that says where else members may be reached; null for none
   */
  public PeerAddresses(
      GroupId group,
      NodeId self,
      Transport transport,
      UserCodeGuard foreign,
      Membership initial,
      @Nullable Membership hints) {
    this.group = group;
    this.self = self;
    this.transport = transport;
    this.foreign = foreign;
    this.membership = initial;
    this.hints = hints;
  }

  /** The membership in force. Any thread. */
  public Membership membership() {
    return membership;
  }

  /** Whether that directory is one of those that the membership in force names. Any thread. */
  public boolean counts(Incarnation directory) {
    return membership.members().stream().anyMatch(m -> directory.equals(m.incarnation()));
  }

  /** Whether this node is a voter by it. Any thread. */
  public boolean votes() {
    Member own = membership.member(self);
    return own != null && own.role().votes();
  }

  /** The address of a member; null if it is none. */
  public @Nullable String of(@Nullable NodeId id) {
    Member member = id == null ? null : membership.member(id);
    return member == null ? null : member.address();
  }

  /** Raft stage: these are dialled too, in place of those before. */
  public void lookFor(List<ProspectiveMember> nodes) {
    sought = nodes;
    tell(membership);
  }

  /** Raft stage: this directory was removed. */
  public void dialNobody() {
    dialsNobody = true;
    tell(membership);
  }

  /**
   * From now on this membership is in force. An id has one connection: where two directories bear
   * it, the one that comes is tried before the one that goes (identity 18).
   */
  public void tell(Membership effective) {
    membership = effective;
    Map<NodeId, List<String>> addresses = new LinkedHashMap<>();
    if (!dialsNobody) {
      sought.forEach(node -> add(addresses, node.id(), List.of(node.address())));
      effective.members().stream()
          .sorted(Comparator.comparing(member -> member.role().votesOutgoing()))
          .forEach(member -> add(addresses, member.id(), placesOf(member)));
    }
    foreign.call("the transport", () -> transport.peers(group, addresses));
  }

  private void add(Map<NodeId, List<String>> addresses, NodeId id, List<String> places) {
    if (!id.equals(self)) {
      addresses.merge(
          id,
          places,
          (first, more) -> Stream.concat(first.stream(), more.stream()).distinct().toList());
    }
  }

  private List<String> placesOf(Member member) {
    Member hint = hints == null ? null : hints.member(member.id());
    return hint == null || hint.address().equals(member.address())
        ? List.of(member.address())
        : List.of(member.address(), hint.address());
  }
}
