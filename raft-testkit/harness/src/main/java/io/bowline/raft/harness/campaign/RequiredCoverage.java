package io.bowline.raft.harness.campaign;

import io.bowline.raft.harness.groups.MultiGroupCoverage;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.checks.coverage.CallCoverage;
import io.bowline.raft.testkit.checks.coverage.CorruptionCoverage;
import io.bowline.raft.testkit.checks.coverage.ElectionCoverage;
import io.bowline.raft.testkit.checks.coverage.FaultMark;
import io.bowline.raft.testkit.checks.coverage.LeadershipTransferCoverage;
import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.checks.coverage.NodeCoverage;
import io.bowline.raft.testkit.checks.coverage.ReadCoverage;
import io.bowline.raft.testkit.checks.coverage.ReplicationCoverage;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.checks.coverage.TimeCoverage;
import io.bowline.raft.testkit.disk.DiskCoverage;
import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.network.NetworkCoverage;
import io.bowline.raft.testkit.network.OverloadLimitCoverage;
import io.bowline.raft.testkit.workload.ForeignMark;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Determines the coverage points (rare events) that a campaign must reach. See
/// docs/development.md.
final class RequiredCoverage {
  private static final List<Mark> ALL =
      Stream.<Mark[]>of(
              DiskCoverage.values(),
              NetworkCoverage.values(),
              ForeignMark.values(),
              ElectionCoverage.values(),
              ReplicationCoverage.values(),
              LogCoverage.values(),
              SnapshotCoverage.values(),
              CallCoverage.values(),
              TimeCoverage.values(),
              OverloadLimitCoverage.values(),
              NodeCoverage.values(),
              MembershipCoverage.values(),
              ReadCoverage.values(),
              LeadershipTransferCoverage.values(),
              FaultMark.values(),
              CorruptionCoverage.values(),
              MultiGroupCoverage.values())
          .flatMap(Stream::of)
          .toList();

  private RequiredCoverage() {}

  /// Returns the names of the rare events that 2,000 or more runs of this plan must provoke at
  /// least once. An event is required only if the fault categories that cause it are enabled. None
  /// is required if the plan has a fixed fault schedule or fewer than three nodes.
  static SortedSet<String> of(RunPlan plan) {
    SortedSet<String> names = new TreeSet<>();
    boolean small = plan.nodes() == 1 || plan.nodes() == 2;
    for (Mark mark : ALL) {
      boolean isLeftOut = mark instanceof MultiGroupCoverage && plan.nodes() != 0;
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
