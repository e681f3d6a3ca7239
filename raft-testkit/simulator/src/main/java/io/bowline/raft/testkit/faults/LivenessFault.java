package io.bowline.raft.testkit.faults;

import io.bowline.raft.RaftNode;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.io.OutputStream;

/// A lasting fault during which the group must keep serving. It must be the only fault of its time.
/// A schedule with one gives the cluster default timeouts and generous limits, and every call 20
/// election timeouts, so the fault must last longer than that to reveal a stall.
sealed interface LivenessFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.DISK;
  }

  /// The kinds of lasting fault on a node.
  enum Defect {
    HUNG_STATE_MACHINE,
    SLOW_STATE_MACHINE,
    LARGE_MESSAGE_LOSS,
    BANDWIDTH_LIMIT,
    FULL_DISK,
    SLOW_DISK,
    STALLED_DISK,
    PARTITION
  }

  /// Impairs a minority of the nodes. Every call must succeed (`MAJORITY_SERVES`), even if an
  /// operator tries to remove a voter, and no replica that lags far behind may be made the leader
  /// (`SUCCESSOR_CAUGHT_UP`).
  ///
  /// @param order the seed that chooses the nodes, whether one is preferred, and the removal
  record FaultyMinority(Defect defect, long order) implements LivenessFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return LivenessScenario.begin(cluster, scenario -> scenario.impairMinority(defect, order));
    }
  }

  /// Makes every state machine take this long for each batch. Equally slow replicas must keep their
  /// leader (`NO_FUTILE_TRANSFER`).
  record EquallySlowReplicas(long millis) implements LivenessFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return LivenessScenario.begin(cluster, scenario -> scenario.slowAllReplicas(millis));
    }
  }

  /// Fills all disks. An established leader must serve reads and refuse writes with `DiskFull`
  /// (`FULL_DISKS_SERVE_READS`).
  record EquallyFullDisks() implements LivenessFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return LivenessScenario.begin(cluster, LivenessScenario::fillAllDisks);
    }
  }

  /// Leaves little free space on every volume of a group with a large database. It may be combined
  /// with a backup, an absent member and a damaged database. Every call must succeed
  /// (`WRITES_RESUME`).
  ///
  /// @param freePercent the free space, relative to the size of the state
  /// @param logBytes the log growth between snapshots
  /// @param recoverySeconds when every replica must be intact and up to date (`REPLICAS_RECOVER`),
  ///   or 0 if the space need not suffice for that
  record TightVolumes(int freePercent, long logBytes, int recoverySeconds)
      implements LivenessFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return LivenessScenario.begin(
          cluster, scenario -> scenario.shrinkVolumes(freePercent, recoverySeconds));
    }
  }

  /// Takes a backup on the leader, and discards it. It accompanies [TightVolumes], and may fail.
  record Backup() implements LivenessFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.leaderSlot();
      RaftNode<?, ?> leader = slot < 0 ? null : cluster.node(slot).node();
      if (leader != null) {
        cluster
            .simulation()
            .run(() -> {
              var backup = leader.admin().backup(OutputStream.nullOutputStream());
              cluster.node(slot).withProcess(process -> process.trackBackup(backup));
            });
      }
      return () -> {};
    }
  }

  /// Makes the leader believe that it is outvoted. It must give way (`OUTVOTED_GIVES_WAY`), and not
  /// serve after a restart (`OUTVOTED_STAYS`).
  record OutvotedLeader() implements LivenessFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return OutvotedLeaderScenario.inject(cluster);
    }
  }

  /// Limits all links, and writes a command that takes eight election timeouts to cross one. It
  /// must commit without an election, and other calls must succeed (`LARGE_COMMAND_COMMITS`).
  ///
  /// @param order the seed that chooses the bandwidth
  record EquallySlowLinks(long order) implements LivenessFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return LivenessScenario.begin(cluster, scenario -> scenario.slowAllLinks(order));
    }
  }
}
