package io.bowline.raft.testkit.faults;

import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import org.jspecify.annotations.Nullable;

/// Runs [LeadershipFault.IsolatedWithoutState]. A follower compacts its log and restarts with
/// corrupt snapshots. As soon as it reports the loss, it is partitioned from the other nodes, so
/// its election timer expires before a leader can send it a snapshot. It must not start an
/// election, because as leader it could neither serve reads nor send snapshots.
final class LostStateScenario implements SimulatedNetwork.Observer {
  private static final long POLL_NANOS = 100_000_000L;

  private final Cluster cluster;
  private final int follower;
  private final ScenarioFaultInjector injector;

  /// The follower's process that reported the loss. A later process must discover it again.
  private @Nullable Object reportingProcess;

  private boolean snapshotWasSent;

  private LostStateScenario(Cluster cluster, int follower) {
    this.cluster = cluster;
    this.follower = follower;
    this.injector = new ScenarioFaultInjector(cluster, follower);
  }

  /// Starts the fault if the cluster's state allows it, and returns the action that ends it.
  static Runnable inject(Cluster cluster) {
    int leader = cluster.leaderSlot();
    if (leader < 0 || cluster.size() < 3) {
      return () -> {};
    }
    LostStateScenario scenario = new LostStateScenario(cluster, (leader + 1) % cluster.size());
    scenario.compactThenCorrupt(leader);
    return () -> {
      cluster.network().unobserve(scenario);
      scenario.injector.end();
    };
  }

  private void compactThenCorrupt(int leader) {
    if (cluster.faultFreePhases().faultsSuppressed()) {
      return;
    }
    if (cluster.protocol().retainedLogs().compactedIndex(follower) == 0) {
      cluster.node(leader).triggerCompaction();
      cluster.node(follower).triggerCompaction();
      injector.schedule(POLL_NANOS, () -> compactThenCorrupt(leader));
      return;
    }
    Runnable restart =
        new SnapshotFault.RottenSnapshot(cluster.id(follower), true, 0).strike(cluster);
    restart.run();
    cluster.network().observe(this);
  }

  @Override
  public void sent(int from, int to, Message message) {
    snapshotWasSent |= to == follower && message instanceof Message.SnapshotChunk;
    if (from != follower || snapshotWasSent) {
      return;
    }
    Object process = cluster.node(follower).environment();
    if (message instanceof Message.StateLostReply) {
      reportingProcess = process;
      injector.setIsolated(true);
    } else if (process != null
        && process.equals(reportingProcess)
        && (message instanceof Message.PreVote || message instanceof Message.RequestVote)) {
      throw cluster
          .simulation()
          .failure(
              "LIVENESS",
              cluster.id(follower) + " started an election although all its snapshots are corrupt");
    }
  }
}
