package io.bowline.raft.client;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Refusal;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Pins a client permanently to the bootstrap ID of the first node that answers (identity 20). Also
 * tracks the nodes that reported a different or missing group since the last successful request.
 * Owned by the client loop.
 */
final class PinnedGroupIdentity {
  private final Set<String> turnedAwayBy = new HashSet<>();
  private final AtomicReference<@Nullable FoundingId> founding;
  private @Nullable Refusal refusal;

  PinnedGroupIdentity() {
    this(new AtomicReference<>());
  }

  private PinnedGroupIdentity(AtomicReference<@Nullable FoundingId> founding) {
    this.founding = founding;
  }

  /**
   * Returns an instance for the client's other dispatcher, which shares the ID but tracks
   * rejections separately.
   */
  PinnedGroupIdentity sibling() {
    return new PinnedGroupIdentity(founding);
  }

  @Nullable FoundingId founding() {
    return founding.get();
  }

  /**
   * Pins the ID if it is the first one seen. Returns a refusal if it differs from the pinned ID,
   * otherwise null.
   */
  @Nullable Refusal meet(FoundingId here) {
    FoundingId asked = founding.get();
    if (asked == null) {
      founding.set(here);
      return null;
    }
    return asked.equals(here) ? null : new Refusal.OtherFounding(asked, here);
  }

  void turnedAway(String address, Refusal because) {
    turnedAwayBy.add(address);
    refusal = because;
  }

  void welcomed(String address) {
    turnedAwayBy.remove(address);
  }

  /** Forgets all rejections, after a request succeeded or all pending calls were refused. */
  void forgive() {
    refusal = null;
    turnedAwayBy.clear();
  }

  /** Returns the last rejection, or null if there was none since they were cleared. */
  @Nullable Refusal refusal() {
    return refusal;
  }

  boolean isTurnedAwayBy(Collection<String> all) {
    return refusal != null && turnedAwayBy.containsAll(all);
  }
}
