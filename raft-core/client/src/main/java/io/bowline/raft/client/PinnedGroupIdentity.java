package io.bowline.raft.client;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Refusal;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Keeps a client from using a different group that has the same name. The client permanently
/// remembers ("pins") the bootstrap ID, the group's unique identity, from the first node that
/// serves a call (identity.md rule 20). A handshake is not enough, because a leftover replica of a
/// destroyed group still answers it. A node's own client also expects that node's ID, once the node
/// has one.
///
/// Also tracks the nodes that reported a different or missing group since the last successful
/// request. Owned by the client loop.
final class PinnedGroupIdentity {
  /// A client's only address may be a load balancer, behind which some hosts lack the group.
  private static final int REFUSALS_FROM_SOLE_ADDRESS = 8;

  private final Set<String> rejectedBy = new HashSet<>();
  private final AtomicReference<@Nullable FoundingId> bootstrapId;
  private final Supplier<@Nullable FoundingId> expected;
  private @Nullable Refusal refusal;
  private boolean handshakeAccepted;
  private int rejections;

  PinnedGroupIdentity(Supplier<@Nullable FoundingId> expected) {
    this(new AtomicReference<>(), expected);
  }

  private PinnedGroupIdentity(
      AtomicReference<@Nullable FoundingId> bootstrapId, Supplier<@Nullable FoundingId> expected) {
    this.expected = expected;
    this.bootstrapId = bootstrapId;
  }

  /// Returns an instance for the client's separate read connections. It expects the same group
  /// identity (bootstrap ID) as this one, but keeps its own record of the nodes that reported a
  /// different or missing group.
  PinnedGroupIdentity sibling() {
    return new PinnedGroupIdentity(bootstrapId, expected);
  }

  /// Returns the pinned ID, or else the expected one, or null if any group is acceptable.
  @Nullable FoundingId bootstrapId() {
    return isPinned() ? bootstrapId.get() : expected.get();
  }

  boolean isPinned() {
    return bootstrapId.get() != null;
  }

  /// Returns a refusal unless the reported ID is acceptable. If a node joins another group than its
  /// client has pinned, no ID is, because the client's session belongs to the pinned group.
  @Nullable Refusal verify(FoundingId reported) {
    FoundingId own = expected.get();
    FoundingId required = own == null || own.equals(reported) ? bootstrapId.get() : own;
    return required == null || required.equals(reported)
        ? null
        : new Refusal.OtherFounding(required, reported);
  }

  /// Pins the ID of a group that has served a call. Returns false if it must not be used.
  boolean tryPin(FoundingId served) {
    if (!isPinned() && verify(served) == null) {
      bootstrapId.set(served);
    }
    return served.equals(bootstrapId.get());
  }

  /// Whether any node has confirmed that a group with the client's group name exists.
  boolean hasSeenGroup() {
    return handshakeAccepted || isPinned();
  }

  void recordRejection(String address, Refusal because) {
    rejectedBy.add(address);
    refusal = because;
    rejections++;
  }

  void recordAcceptance(String address) {
    handshakeAccepted = true;
    rejectedBy.remove(address);
  }

  /// Forgets which nodes reported a different or missing group. Called after a request succeeds, or
  /// after all pending calls were refused because of those reports.
  void clearRejections() {
    refusal = null;
    rejections = 0;
    rejectedBy.clear();
  }

  /// Returns the latest refusal from a node that reported a different or missing group, or null if
  /// there has been none since `clearRejections`.
  @Nullable Refusal refusal() {
    return refusal;
  }

  boolean isRejectedByAll(Collection<String> all) {
    return refusal != null && rejectedBy.containsAll(all);
  }

  /// Whether the group seems replaced. Most addresses suffice, because a host may be down.
  boolean isReplaced(Collection<String> all) {
    return refusal instanceof Refusal.OtherFounding
        && all.stream().filter(rejectedBy::contains).count() > all.size() / 2;
  }

  /// Whether another attempt could reach a different node, although every address has refused.
  boolean mayReachAnotherNode(Collection<String> all) {
    return all.size() == 1 && rejections < REFUSALS_FROM_SOLE_ADDRESS;
  }
}
