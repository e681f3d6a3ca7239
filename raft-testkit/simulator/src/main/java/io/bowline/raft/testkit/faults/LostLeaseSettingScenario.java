package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.disk.SimulatedFile;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/// Runs the steps of [LeadershipFault.LostLeaseBound].
///
/// 1. An operator enables leases.
/// 2. The voter compacts that membership entry, so only its snapshots hold the lease bound.
/// 3. Another follower is cut off from the leader and starts to ask for votes.
/// 4. The voter restarts during a lease, with all snapshot headers corrupt.
final class LostLeaseSettingScenario {

  private static final long LEASE_NANOS = 2_000_000_000L;
  private static final long POLL_NANOS = 100_000_000L;
  private static final long DRAIN_NANOS = 300_000_000L;

  private final Cluster cluster;
  private final int leader;
  private final int voter;
  private final ScenarioFaultInjector injector;

  private LostLeaseSettingScenario(Cluster cluster, int leader, int voter) {
    this.cluster = cluster;
    this.leader = leader;
    this.voter = voter;
    this.injector = new ScenarioFaultInjector(cluster, leader);
  }

  /// Starts the fault if the cluster's state allows it, and returns the action that ends it.
  static Runnable inject(Cluster cluster, int voter) {
    int leader = cluster.leaderSlot();
    ReferenceMembershipHistory.Committed current = cluster.operators().readMembership();
    if (leader < 0 || leader == voter || current == null || cluster.size() < 3) {
      return () -> {};
    }
    GroupSettings settings = current.membership().settings();
    if (settings.leaseBoundNanos() == 0) {
      MemberChange enable =
          new MemberChange.Settings(ClusterSettings.withLeases(settings, LEASE_NANOS));
      cluster.operators().submit(List.of(enable), Duration.ofSeconds(2));
    }
    LostLeaseSettingScenario fault = new LostLeaseSettingScenario(cluster, leader, voter);
    fault.compact();
    return fault.injector::end;
  }

  private void compact() {
    ReferenceMembershipHistory.Committed current = cluster.operators().readMembership();
    if (current == null
        || cluster.leaderSlot() != leader
        || cluster.faultFreePhases().faultsSuppressed()) {
      return;
    }
    if (current.membership().settings().leaseBoundNanos() > 0
        && cluster.protocol().retainedLogs().compactedIndex(voter) > current.index()) {
      startElection();
    } else {
      cluster.node(leader).triggerCompaction();
      cluster.node(voter).triggerCompaction();
      injector.schedule(POLL_NANOS, this::compact);
    }
  }

  private void startElection() {
    int candidate =
        IntStream.range(0, cluster.size())
            .filter(slot -> slot != leader && slot != voter)
            .findFirst()
            .orElseThrow();
    // Block client writes. Otherwise the partitioned follower's log would fall behind, and it
    // would be denied votes regardless of the lease.
    injector.blockWrites(true);
    injector.schedule(DRAIN_NANOS, () -> injector.setLinkBlocked(candidate, true));
    injector.schedule(
        DRAIN_NANOS + 2 * cluster.faultFreePhases().maxElectionTimeoutNanos(),
        this::restartWithoutSnapshots);
  }

  private void restartWithoutSnapshots() {
    if (cluster.node(voter).isUp() && cluster.mayCorruptDisk(voter)) {
      injector.setIsolated(true);
      cluster.crash(voter);
      corruptSnapshotHeaders();
      cluster.protocol().corruptionBudget().lostState(voter);
      cluster.restart(voter);
    }
    injector.schedule(LEASE_NANOS, injector::end);
  }

  private void corruptSnapshotHeaders() {
    for (SimulatedFile file : cluster.protocol().node(voter).snapshotFiles()) {
      if (file.size() > 0) {
        file.damage(0, new byte[] {1}, true);
      }
    }
    cluster.node(voter).disk().counts().snapshotsCorrupted++;
  }
}
