package io.bowline.raft.testkit.campaign;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.checks.CallMark;
import io.bowline.raft.testkit.checks.ElectionMark;
import io.bowline.raft.testkit.checks.HandOverMark;
import io.bowline.raft.testkit.checks.LogMark;
import io.bowline.raft.testkit.checks.MemberMark;
import io.bowline.raft.testkit.checks.ReadMark;
import io.bowline.raft.testkit.checks.ReplicationMark;
import io.bowline.raft.testkit.checks.SnapshotMark;
import io.bowline.raft.testkit.cluster.NodeMark;
import io.bowline.raft.testkit.disk.DiskMark;
import io.bowline.raft.testkit.faults.FaultMark;
import io.bowline.raft.testkit.groups.GroupMark;
import io.bowline.raft.testkit.network.LimitMark;
import io.bowline.raft.testkit.network.NetworkMark;
import io.bowline.raft.testkit.service.ForeignMark;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Which rare events a campaign must have seen; docs/testing/campaigns.md says why. */
final class DemandedMarks {
  private static final List<Mark> ALL =
      Stream.<Mark[]>of(
              DiskMark.values(),
              NetworkMark.values(),
              ForeignMark.values(),
              ElectionMark.values(),
              ReplicationMark.values(),
              LogMark.values(),
              SnapshotMark.values(),
              CallMark.values(),
              LimitMark.values(),
              NodeMark.values(),
              MemberMark.values(),
              ReadMark.values(),
              HandOverMark.values(),
              FaultMark.values(),
              GroupMark.values())
          .flatMap(Stream::of)
          .toList();

  private DemandedMarks() {}

  /**
   * The events that a campaign of at least 2,000 runs of such a plan must have seen: those whose
   * faults are switched on. A plan with a given schedule, and one with fewer than three nodes,
   * demands none.
   */
  static SortedSet<String> of(RunPlan plan) {
    SortedSet<String> names = new TreeSet<>();
    boolean small = plan.nodes() == 1 || plan.nodes() == 2;
    for (Mark mark : ALL) {
      boolean isLeftOut = mark instanceof GroupMark && plan.nodes() != 0;
      if (!small
          && !isLeftOut
          && plan.schedule() == null
          && plan.areas().containsAll(mark.needs())) {
        names.add(mark.text());
      }
    }
    return names;
  }
}
