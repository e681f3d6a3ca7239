package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Origin;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Computes the sequence of memberships that a leader would append for a change.
final class MembershipSteps {
  private MembershipSteps() {}

  /// Returns the initial membership, followed by up to three entries at indexes 1, 2 and 3.
  static List<Membership> of(
      Membership before,
      List<MemberChange> changes,
      Function<NodeId, @Nullable ReplicaInfo> connected) {
    List<Membership> steps = new ArrayList<>(List.of(before));
    Membership now = before;
    boolean done = ReconfigurationPlanner.of(now, changes, connected).isSatisfied();
    while (!done) {
      if (now.isJoint()) {
        now = ReconfigurationPlanner.leaveJoint(now, steps.size());
      } else {
        ReconfigurationPlanner next = ReconfigurationPlanner.of(now, changes, connected);
        assertThat(next.refused()).as("%s at %s", changes, now).isNull();
        now = next.next(steps.size(), new Origin(0, 1, next.isOneStep()));
      }
      steps.add(now);
      done = now.origin().done();
      assertThat(steps).hasSizeLessThan(5);
    }
    return steps;
  }
}
