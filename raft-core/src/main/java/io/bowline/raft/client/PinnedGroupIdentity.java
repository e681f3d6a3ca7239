package io.bowline.raft.client;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Refusal;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a client from using a different group that has the same name. The client permanently
 * remembers ("pins") the bootstrap ID, the group's unique identity, from the first node that
 * answers (identity.md rule 20).
 *
 * <p>Also tracks the nodes that reported a different or missing group since the last successful
 * request. Owned by the client loop.
 */
final class PinnedGroupIdentity {
  private final Set<String> rejectedBy = new HashSet<>();
  private final AtomicReference<@Nullable FoundingId> bootstrapId;
  private @Nullable Refusal refusal;

  PinnedGroupIdentity() {
    this(new AtomicReference<>());
  }

  private PinnedGroupIdentity(AtomicReference<@Nullable FoundingId> bootstrapId) {
    this.bootstrapId = bootstrapId;
  }

  /**
   * Returns an instance for the client's separate read connections. It expects the same group
   * identity (bootstrap ID) as this one, but keeps its own record of the nodes that reported a
   * different or missing group.
   */
  PinnedGroupIdentity sibling() {
    return new PinnedGroupIdentity(bootstrapId);
  }

  @Nullable FoundingId bootstrapId() {
    return bootstrapId.get();
  }

  /**
   * Checks the group identity (bootstrap ID) that a node reported. The first ID seen is remembered
   * permanently. Returns a refusal if this ID differs from that one, otherwise null.
   */
  @Nullable Refusal pinOrVerify(FoundingId reported) {
    FoundingId pinned = bootstrapId.get();
    if (pinned == null) {
      bootstrapId.set(reported);
      return null;
    }
    return pinned.equals(reported) ? null : new Refusal.OtherFounding(pinned, reported);
  }

  void recordRejection(String address, Refusal because) {
    rejectedBy.add(address);
    refusal = because;
  }

  void recordAcceptance(String address) {
    rejectedBy.remove(address);
  }

  /**
   * Forgets which nodes reported a different or missing group. Called after a request succeeds, or
   * after all pending calls were refused because of those reports.
   */
  void clearRejections() {
    refusal = null;
    rejectedBy.clear();
  }

  /**
   * Returns the latest refusal from a node that reported a different or missing group, or null if
   * there has been none since {@code clearRejections}.
   */
  @Nullable Refusal refusal() {
    return refusal;
  }

  boolean isRejectedByAll(Collection<String> all) {
    return refusal != null && rejectedBy.containsAll(all);
  }
}
