package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.network.FalsePeerExitInjector;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.time.Duration;
import java.util.List;
import java.util.SortedSet;

/** Transfers, priorities and false hints: they move a leadership on purpose, or would. */
public sealed interface LeadershipFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.OPERATOR;
  }

  /** The target of a transfer, and the node that is asked. */
  enum Aim {
    /** The leader is asked for another voter. */
    VOTER,
    /** It is asked for the best one. */
    BEST,
    /** It is asked for any machine: itself, a learner, one that is no member. */
    ANY_MACHINE,
    /** It is asked for an id that nobody has. */
    NOBODY,
    /** Any node is asked, for a voter. */
    AT_ANY_NODE
  }

  /** The trouble in the middle of a hand-over. */
  enum Mishap {
    /** Nothing. */
    NONE,
    /** A second transfer is asked for. */
    SECOND_ONE,
    /** The successor's process is killed. */
    SUCCESSOR_DIES,
    /** The leader's is. */
    LEADER_DIES,
    /** The successor is cut off from the other nodes. */
    SUCCESSOR_CUT_OFF,
    /** The leader is, and its clients still reach it. */
    LEADER_CUT_OFF,
    /** What the leader says to the successor arrives when the fault is over. */
    WORDS_LATE,
    /** What the successor says to anybody does. */
    REQUESTS_LATE
  }

  /** The weakness of a node that is preferred. */
  enum Vice {
    /** Nothing. */
    NONE,
    /** It is killed and started again and again. */
    CRASH_LOOP,
    /** It gets no turn again and again. */
    PAUSES,
    /** Its disk stalls again and again. */
    STALLS
  }

  /**
   * An operator asks for a transfer.
   *
   * @param order decides the nodes, and at which word of the hand-over the mishap strikes
   */
  record Transfer(Aim aim, Mishap mishap, long order) implements LeadershipFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return LeadershipTransferScenario.begin(cluster, this);
    }
  }

  /**
   * A member gets that priority and keeps it; its vice lasts as long as the fault.
   *
   * @param gapNanos between two attacks of the vice, each of which lasts for a third of it
   */
  record Prefer(NodeId node, int priority, Vice vice, long gapNanos) implements LeadershipFault {
    @Override
    public Runnable strike(Cluster cluster) {
      List<String> attributes = List.of("preferred at " + cluster.simulation().now());
      cluster
          .operators()
          .ask(
              List.of(new MemberChange.Describe(node, priority, attributes)),
              Duration.ofSeconds(2));
      ScenarioFaultInjector storm = new ScenarioFaultInjector(cluster, cluster.slot(node));
      if (vice != Vice.NONE) {
        storm.later(gapNanos, () -> attack(cluster, storm));
      }
      return () -> {
        storm.end();
        if (vice == Vice.CRASH_LOOP) {
          cluster.restart(cluster.slot(node));
        }
      };
    }

    private void attack(Cluster cluster, ScenarioFaultInjector storm) {
      int slot = cluster.slot(node);
      if (vice == Vice.CRASH_LOOP) {
        cluster.crash(slot);
        storm.later(gapNanos / 3, () -> cluster.restart(slot));
      } else if (vice == Vice.PAUSES) {
        cluster.pause(slot, gapNanos / 3);
      } else {
        cluster.stall(slot, gapNanos / 3);
      }
      storm.later(gapNanos, () -> attack(cluster, storm));
    }
  }

  /**
   * That node is cut off from the leader until it asks for pre-votes. Then all other followers are
   * cut off from it too, and are started anew: only what a start keeps of a promise holds them
   * back.
   */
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
      int asker = cluster.slot(node);
      if (leader < 0 || leader == asker) {
        return () -> {};
      }
      ScenarioFaultInjector storm = new ScenarioFaultInjector(cluster, leader);
      storm.keepWritersAway(true); // or its log would be too short for a vote
      storm.later(DRAIN_NANOS, () -> storm.cut(asker, true));
      storm.later(
          DRAIN_NANOS + TIMEOUTS * cluster.calm().patienceNanos(),
          () -> {
            storm.cutFromAll(true);
            for (int slot = 0; slot < cluster.size(); slot++) {
              if (slot != leader && slot != asker && cluster.node(slot).isUp()) {
                cluster.crash(slot);
                cluster.restart(slot);
              }
            }
          });
      return storm::end;
    }
  }

  /**
   * A voter restarts during a lease without its snapshots, which were its only record that the
   * group uses leases. Meanwhile another follower asks for its vote.
   */
  record LostLeaseBound(NodeId node) implements LeadershipFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return LeaseBoundLoss.inject(cluster, cluster.slot(node));
    }
  }

  /** The transports of those nodes say that the leader is gone, whatever is true. */
  record FalseHint(SortedSet<NodeId> told) implements LeadershipFault {
    @Override
    public FaultArea area() {
      return FaultArea.NETWORK;
    }

    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      if (leader >= 0) {
        told.forEach(
            node ->
                FalsePeerExitInjector.tell(
                    cluster.network(), cluster.slot(node), cluster.id(leader)));
      }
      return () -> {};
    }
  }
}
