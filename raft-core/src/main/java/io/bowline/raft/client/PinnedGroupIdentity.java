package io.bowline.raft.client;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Refusal;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Which founding of its group a client talks to: that of the first node that answered, for good
 * (identity 20). And which nodes have turned it away since a leader answered it.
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
   * For another conversation of the same client: one founding, but each is turned away by itself.
   */
  PinnedGroupIdentity sibling() {
    return new PinnedGroupIdentity(founding);
  }

  @Nullable FoundingId founding() {
    return founding.get();
  }

  /** Takes the first founding it is told; says whether this is that one. */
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

  /** A leader answered, or all that waited have been told. */
  void forgive() {
    refusal = null;
    turnedAwayBy.clear();
  }

  /** The last refusal; {@code null} if none came since a leader answered. */
  @Nullable Refusal refusal() {
    return refusal;
  }

  boolean isTurnedAwayBy(Collection<String> all) {
    return refusal != null && turnedAwayBy.containsAll(all);
  }
}
