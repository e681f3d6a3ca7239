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

/// Keeps the transport's list of peer addresses up to date, from the effective membership,
/// configured address hints and nodes that are being added.
///
/// Owned by the Raft stage once the core has started. The membership is readable from any thread.
public final class PeerAddresses {
  private final GroupId group;
  private final NodeId self;
  private final Transport transport;
  private final UserCodeGuard guard;
  private final @Nullable Membership hints;
  private volatile Membership membership;

  /// Nodes that a membership change is about to add, with their requested addresses.
  private List<ProspectiveMember> prospectiveMembers = List.of();

  private boolean disconnected;

  /// Creates the list without notifying the transport.
  ///
  /// @param hints a membership with alternative addresses for the members, or null
  public PeerAddresses(
      GroupId group,
      NodeId self,
      Transport transport,
      UserCodeGuard guard,
      Membership initial,
      @Nullable Membership hints) {
    this.group = group;
    this.self = self;
    this.transport = transport;
    this.guard = guard;
    this.membership = initial;
    this.hints = hints;
  }

  public NodeId self() {
    return self;
  }

  /// The latest membership in the log, which may not be committed yet. Thread-safe.
  public Membership membership() {
    return membership;
  }

  /// Whether the replica is in the effective membership. Thread-safe.
  public boolean isMember(Incarnation replica) {
    return membership.members().stream().anyMatch(m -> replica.equals(m.incarnation()));
  }

  /// Whether this node is a voter in the effective membership. Thread-safe.
  public boolean isVoter() {
    Member own = membership.member(self);
    return own != null && own.role().votes();
  }

  /// Returns the stored address to which clients are redirected. Returns null if the ID is not a
  /// member, or if this node has moved to that member's address, because a client would wait here.
  public @Nullable String addressOf(@Nullable NodeId id) {
    Member member = id == null ? null : membership.member(id);
    if (member == null) {
      return null;
    }
    Member own = hints == null ? null : hints.member(self);
    boolean isTakenOver = own != null && !self.equals(id) && own.address().equals(member.address());
    return isTakenOver ? null : member.address();
  }

  /// Sets the nodes that a membership change is about to add. The transport connects to them as
  /// well as to the current members.
  public void setProspectiveMembers(List<ProspectiveMember> nodes) {
    prospectiveMembers = nodes;
    setMembership(membership);
  }

  /// Permanently stops dialling peers, because this replica was removed.
  public void disconnectAll() {
    disconnected = true;
    setMembership(membership);
  }

  /// Sets the latest membership and passes its addresses to the transport. While a member is being
  /// replaced, the old and new replicas can have the same node ID. The transport keeps one
  /// connection per ID, so it is told to try the new replica's address first (identity.md rule 18).
  public void setMembership(Membership effective) {
    membership = effective;
    Map<NodeId, List<String>> addresses = new LinkedHashMap<>();
    if (!disconnected) {
      prospectiveMembers.forEach(node -> add(addresses, node.id(), List.of(node.address())));
      effective.members().stream()
          .sorted(Comparator.comparing(member -> member.role().votesOutgoing()))
          .forEach(member -> add(addresses, member.id(), candidateAddresses(member)));
    }
    guard.call("the transport", () -> transport.peers(group, addresses));
  }

  private void add(Map<NodeId, List<String>> addresses, NodeId id, List<String> candidates) {
    if (!id.equals(self)) {
      addresses.merge(
          id,
          candidates,
          (first, more) -> Stream.concat(first.stream(), more.stream()).distinct().toList());
    }
  }

  private List<String> candidateAddresses(Member member) {
    Member hint = hints == null ? null : hints.member(member.id());
    return hint == null || hint.address().equals(member.address())
        ? List.of(member.address())
        : List.of(member.address(), hint.address());
  }
}
