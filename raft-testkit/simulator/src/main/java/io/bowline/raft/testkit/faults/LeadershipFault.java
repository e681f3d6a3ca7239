package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.network.FalsePeerExitInjector;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.time.Duration;
import java.util.List;
import java.util.SortedSet;

/// Faults involving leadership transfers, priorities, leases and false reports that the leader has
/// exited.
public sealed interface LeadershipFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.OPERATOR;
  }

  /// Selects the target of a leadership transfer and the node that receives the request.
  enum Aim {
    /// Asks the leader to transfer leadership to another voter.
    VOTER,
    /// Requests a transfer without naming a target, so the leader chooses its successor.
    BEST,
    /// Targets a random machine, which may be the leader itself, a learner or a non-member.
    ANY_MACHINE,
    /// Targets an unknown node ID.
    NOBODY,
    /// Asks a random node, which need not be the leader, to transfer leadership to a voter.
    AT_ANY_NODE
  }

  /// The fault injected during a leadership transfer.
  enum Mishap {
    /// No fault is injected.
    NONE,
    /// A second transfer is requested.
    SECOND_ONE,
    /// The successor's process is killed.
    SUCCESSOR_DIES,
    /// The leader's process is killed.
    LEADER_DIES,
    /// The successor is cut off from the other nodes.
    SUCCESSOR_CUT_OFF,
    /// The leader is partitioned from the other nodes, but not from clients.
    LEADER_CUT_OFF,
    /// Messages from the leader to the successor are delayed until the fault ends.
    WORDS_LATE,
    /// Messages from the successor to all other nodes are delayed until the fault ends.
    REQUESTS_LATE
  }

  /// The fault that repeatedly hits a node after it has been made the preferred leader.
  enum Vice {
    /// The node stays healthy.
    NONE,
    /// The node repeatedly crashes and restarts.
    CRASH_LOOP,
    /// The node's process pauses repeatedly.
    PAUSES,
    /// The node's disk stalls repeatedly.
    STALLS
  }

  /// Requests a leadership transfer and injects a fault during it.
  ///
  /// @param order the seed that selects the nodes and when the fault occurs: immediately, at the
  ///   first `Release`, or at `TimeoutNow`
  record Transfer(Aim aim, Mishap mishap, long order) implements LeadershipFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return LeadershipTransferScenario.begin(cluster, this);
    }
  }

  /// Permanently sets a member's leadership priority, and disrupts that member repeatedly until the
  /// fault ends.
  ///
  /// @param gapNanos the interval between disruptions, each of which lasts a third of the interval
  record Prefer(NodeId node, int priority, Vice vice, long gapNanos) implements LeadershipFault {
    @Override
    public Runnable strike(Cluster cluster) {
      List<String> attributes = List.of("preferred at " + cluster.simulation().now());
      cluster
          .operators()
          .submit(
              List.of(new MemberChange.Describe(node, priority, attributes)),
              Duration.ofSeconds(2));
      ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, cluster.slot(node));
      if (vice != Vice.NONE) {
        injector.schedule(gapNanos, () -> disrupt(cluster, injector));
      }
      return () -> {
        injector.end();
        if (vice == Vice.CRASH_LOOP) {
          cluster.restart(cluster.slot(node));
        }
      };
    }

    private void disrupt(Cluster cluster, ScenarioFaultInjector injector) {
      int slot = cluster.slot(node);
      if (vice == Vice.CRASH_LOOP) {
        cluster.crash(slot);
        injector.schedule(gapNanos / 3, () -> cluster.restart(slot));
      } else if (vice == Vice.PAUSES) {
        cluster.pause(slot, gapNanos / 3);
      } else {
        cluster.stallDisk(slot, gapNanos / 3);
      }
      injector.schedule(gapNanos, () -> disrupt(cluster, injector));
    }
  }

  /// Tests that a follower's lease promise (not to vote for another node while the leader's lease
  /// lasts) survives a restart. The given node is partitioned from the leader until it requests
  /// pre-votes. The other followers are then also partitioned from the leader and restarted, so
  /// only their earlier promises stop them from voting.
  record StartInPromise(NodeId node) implements LeadershipFault {
    private static final int TIMEOUTS = 2;
    private static final long DRAIN_NANOS = 300_000_000L;

    @Override
    public FaultArea area() {
      return FaultArea.NODE;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      int candidate = cluster.slot(node);
      if (leader < 0 || leader == candidate) {
        return () -> {};
      }
      ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, leader);
      // Block writes, or the partitioned candidate's log would become too short to win a vote.
      injector.blockWrites(true);
      injector.schedule(DRAIN_NANOS, () -> injector.setLinkBlocked(candidate, true));
      injector.schedule(
          DRAIN_NANOS + TIMEOUTS * cluster.faultFreePhases().maxElectionTimeoutNanos(),
          () -> {
            injector.setIsolated(true);
            for (int slot = 0; slot < cluster.size(); slot++) {
              if (slot != leader && slot != candidate && cluster.node(slot).isUp()) {
                cluster.crash(slot);
                cluster.restart(slot);
              }
            }
          });
      return injector::end;
    }
  }

  /// Tests that a voter respects the leader's lease even after losing its snapshots, which were its
  /// only record that the group uses leases. The voter restarts during a lease while another
  /// follower asks for its vote.
  record LostLeaseBound(NodeId node) implements LeadershipFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return LostLeaseSettingScenario.inject(cluster, cluster.slot(node));
    }
  }

  /// Restarts a follower with all snapshots corrupt, and partitions it before the leader can send
  /// it one. The run fails if that follower starts an election.
  record IsolatedWithoutState() implements LeadershipFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return LostStateScenario.inject(cluster);
    }
  }

  /// Makes the given nodes' transports report that the leader has exited, even if it is running.
  record FalseHint(SortedSet<NodeId> told) implements LeadershipFault {
    @Override
    public FaultArea area() {
      return FaultArea.NETWORK;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      if (leader >= 0) {
        told.forEach(node ->
            FalsePeerExitInjector.inject(
                cluster.network(), cluster.slot(node), cluster.id(leader)));
      }
      return () -> {};
    }
  }
}
