package io.bowline.raft.harness.faultfree;

import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.FaultFreePhases;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;

/// The checks that apply during a cluster's fault-free phases.
public final class FaultFreeChecks {
  private final FaultFreeStabilityChecks stability;

  private FaultFreeChecks(FaultFreeStabilityChecks stability) {
    this.stability = stability;
  }

  /// Attaches the checks to a cluster that has not started yet.
  public static FaultFreeChecks install(Cluster cluster, ClusterSettings settings) {
    FaultFreeCallChecks calls = new FaultFreeCallChecks(cluster, settings);
    FaultFreeStabilityChecks stability = new FaultFreeStabilityChecks(cluster, settings, calls);
    FaultFreePhases phases = cluster.faultFreePhases();
    phases.observe(stability);
    cluster.network().observe(stability);
    phases.observe(new DuplicateMemberIdChecks(cluster));
    phases.observe(new FaultFreeMembershipChecks(cluster, calls));
    phases.observe(calls);
    cluster.history().observe(calls);
    return new FaultFreeChecks(stability);
  }

  FaultFreeStabilityChecks stability() {
    return stability;
  }
}
