package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.testkit.checks.coverage.FaultMark;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.FaultArea;

/// Fault scenarios in which an operation completes after it has become obsolete, such as a log read
/// for a closed connection, an fsync of overwritten entries, or a vote request that arrives after a
/// heartbeat. Like [StormFault], they look up the current leader at injection time.
sealed interface TimingStorm extends Fault {
  /// The interval at which a scenario polls for a condition.
  long POLL_NANOS = 20_000_000;

  /// Enough time to elect a leader in the absence of other faults.
  long ELECTION_WAIT_NANOS = 3_000_000_000L;

  @Override
  default FaultArea area() {
    return FaultArea.NODE;
  }

  /// Makes a follower lag, then resets its connection while the leader reads old entries for it
  /// from disk. The read completes for a replication stream that no longer exists.
  ///
  /// @param behindNanos how long the follower is partitioned first
  /// @param readNanos how long each read takes
  /// @param follower the follower's position among the nodes after the leader
  record LateReadBack(long behindNanos, long readNanos, int follower) implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      SimulatedEnvironment environment = leader < 0 ? null : cluster.node(leader).environment();
      if (environment == null || cluster.size() < 3) {
        return () -> {};
      }
      int lagging = (leader + 1 + follower % (cluster.size() - 1)) % cluster.size();
      ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, leader);
      injector.setLinkBlocked(lagging, true);
      injector.schedule(
          behindNanos,
          () -> {
            injector.setLinkBlocked(lagging, false);
            environment.stage(Stage.BACKGROUND).eachStands(readNanos);
            disconnectDuringReads(cluster, injector, environment, new int[] {leader, lagging});
          });
      return () -> {
        injector.end();
        environment.stage(Stage.BACKGROUND).release();
      };
    }

    /// Breaks the connection between leader and follower whenever the leader has a background task
    /// pending, in order to hit a log read for that follower. Does so repeatedly, because the task
    /// may be something else.
    private void disconnectDuringReads(
        Cluster cluster,
        ScenarioFaultInjector injector,
        SimulatedEnvironment environment,
        int[] between) {
      injector.runWhen(
          () -> environment.stage(Stage.BACKGROUND).waiting() > 0,
          () -> {
            cluster.network().breakBetween(between[0], between[1]);
            injector.schedule(
                readNanos, () -> disconnectDuringReads(cluster, injector, environment, between));
          });
    }
  }

  /// Fills the disk and stalls the background task that preallocates log files. Once the log runs
  /// out of allocated space, its writes must wait until the fault ends (durability.md rule D-e).
  record HeldForRoom(NodeId node) implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      SimulatedNode machine = cluster.node(cluster.slot(node));
      SimulatedEnvironment environment = machine.environment();
      if (environment == null) {
        return () -> {};
      }
      environment.stage(Stage.BACKGROUND).eachStands(Long.MAX_VALUE / 4);
      machine.disk().full(true);
      return () -> {
        machine.disk().full(false);
        environment.stage(Stage.BACKGROUND).release();
        cluster.restart(machine.slot());
      };
    }
  }

  /// Tests that a node ignores a vote request right after hearing from a leader (thesis §4.2.3).
  /// The leader's messages are held until another node requests votes, and then delivered just
  /// before that request.
  ///
  /// @param lateNanos the delay of the vote request
  record LateVoteRequest(long lateNanos) implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      if (leader < 0 || cluster.size() < 3) {
        return () -> {};
      }
      ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, leader);
      SimulatedNetwork network = cluster.network();
      SimulatedNetwork.Observer voteObserver =
          (from, to, message) -> {
            if (message instanceof Message.RequestVote && from != leader && to != leader) {
              network.delay(from, to, true);
              network.delay(leader, to, false);
              injector.schedule(lateNanos, () -> network.delay(from, to, false));
            }
          };
      injector.delayAll(true);
      network.observe(voteObserver);
      return () -> {
        network.unobserve(voteObserver);
        injector.delayAll(false);
        injector.end();
      };
    }
  }

  /// Isolates the group's first leader as soon as it sends a message, so that the next leader
  /// overwrites its log from index 1.
  record FirstLeaderAlone() implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      if (cluster.size() < 3 || cluster.leaderSlot() >= 0) {
        return () -> {};
      }
      FirstLeaderIsolator first = new FirstLeaderIsolator(cluster);
      cluster.network().observe(first);
      return first::end;
    }

    private static final class FirstLeaderIsolator implements SimulatedNetwork.Observer {
      private final Cluster cluster;
      private @org.jspecify.annotations.Nullable ScenarioFaultInjector injector;

      FirstLeaderIsolator(Cluster cluster) {
        this.cluster = cluster;
      }

      @Override
      public void sent(int from, int to, Message message) {
        if (injector == null && cluster.leaderSlot() == from) {
          ScenarioFaultInjector begun = new ScenarioFaultInjector(cluster, from);
          injector = begun;
          begun.schedule(0, () -> begun.setIsolated(true));
          begun.runWhen(() -> cluster.leaderSlot() != from, () -> begun.setIsolated(false));
        }
      }

      void end() {
        cluster.network().unobserve(this);
        if (injector != null) {
          injector.end();
        }
      }
    }
  }

  /// Crashes the leader, and stalls the followers' disks once a new leader is elected. Clients
  /// retry commands with different deadlines in one batch, and the earliest expire before anything
  /// commits.
  ///
  /// @param nanos how long the disks stall
  record ApartDeadlines(long nanos) implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      if (leader < 0 || cluster.size() < 3) {
        return () -> {};
      }
      ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, leader);
      cluster.crash(leader);
      // React to the new leader's first message, because polling would let its no-op commit.
      boolean[] stalled = new boolean[1];
      SimulatedNetwork.Observer observer =
          (_, _, _) -> {
            if (!stalled[0] && cluster.leaderSlot() != leader) {
              stalled[0] = true;
              injector.schedule(0, () -> stallFollowers(cluster));
            }
          };
      cluster.network().observe(observer);
      return () -> {
        cluster.network().unobserve(observer);
        injector.end();
        cluster.restart(leader);
      };
    }

    private void stallFollowers(Cluster cluster) {
      for (int slot = 0; slot < cluster.size(); slot++) {
        if (slot != cluster.leaderSlot()) {
          cluster.stallDisk(slot, nanos);
        }
      }
    }
  }

  /// Tests that reads time out even when there are no writes. Stops all writes and repeatedly
  /// blocks the leader's state machine for longer than the read timeout.
  ///
  /// @param nanos how long the state machine blocks each time
  record OnlyReads(long nanos) implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, 0);
      cluster.history().requestGenerator().onlyQueries(true);
      injector.schedule(ELECTION_WAIT_NANOS, () -> blockStateMachine(cluster, injector));
      return () -> {
        injector.end();
        cluster.history().requestGenerator().onlyQueries(false);
      };
    }

    private void blockStateMachine(Cluster cluster, ScenarioFaultInjector injector) {
      int leader = cluster.leaderSlot();
      SimulatedEnvironment environment = leader < 0 ? null : cluster.node(leader).environment();
      if (environment != null) {
        environment.stage(Stage.APPLY).nextStands(nanos);
      }
      injector.schedule(
          nanos + ELECTION_WAIT_NANOS,
          () -> {
            boolean led = environment != null && cluster.leaderSlot() == leader;
            cluster.simulation().marks().hitIf(led, FaultMark.READS_OUTLAST_THEIR_DEADLINE);
            blockStateMachine(cluster, injector);
          });
    }
  }

  /// Partitions the leader from its peers, but not from clients. After it rejoins, the first send
  /// that would repair its log fails while the connection stays open.
  ///
  /// @param aloneNanos how long the partition lasts after a new leader is elected
  record RepairFails(long aloneNanos) implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      int old = cluster.leaderSlot();
      if (old < 0 || cluster.size() < 3) {
        return () -> {};
      }
      ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, old);
      RepairBlocker repair = new RepairBlocker(injector, old);
      cluster.network().observe(repair);
      injector.setIsolated(true);
      injector.runWhen(
          () -> cluster.leaderSlot() != old,
          () -> injector.schedule(aloneNanos, () -> injector.setIsolated(false)));
      return () -> {
        cluster.network().unobserve(repair);
        injector.failSends(false, false);
        injector.end();
      };
    }

    /// Each time the former leader rejects an AppendEntries because its log conflicts, makes the
    /// next AppendEntries to it fail to send.
    private record RepairBlocker(ScenarioFaultInjector injector, int old)
        implements SimulatedNetwork.Observer {
      @Override
      public void sent(int from, int to, Message message) {
        if (from == old && message instanceof Message.AppendReply reply && !reply.matched()) {
          injector.failSends(false, true);
        }
      }

      @Override
      public void refused(int from, int to, Message message) {
        if (to == old && message instanceof Message.AppendEntries) {
          injector.failSends(false, false);
        }
      }
    }
  }

  /// Stalls a leader's fsync of unreplicated entries. The next leader overwrites them and announces
  /// its commit index over a new connection before the fsync returns. That fsync must not count for
  /// the replacement entries (durability.md rule O3). Client writes are blocked so that the first
  /// probe on the new connection matches.
  ///
  /// @param stallNanos how long the fsync takes
  record OverwriteInForce(long stallNanos) implements TimingStorm {
    private static final long WRITES_NANOS = 200_000_000;
    private static final long COMMIT_NANOS = 200_000_000;

    @Override
    public Runnable strike(Cluster cluster) {
      int old = cluster.leaderSlot();
      if (old < 0 || cluster.size() < 3) {
        return () -> {};
      }
      ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, old);
      cluster.stallDisk(old, stallNanos);
      injector.failSends(true, false);
      injector.schedule(WRITES_NANOS, () -> injector.blockWrites(true));
      injector.runWhen(
          () -> cluster.leaderSlot() != old,
          () ->
              injector.schedule(
                  COMMIT_NANOS, () -> cluster.network().breakBetween(old, cluster.leaderSlot())));
      return () -> {
        injector.failSends(false, false);
        injector.end();
      };
    }
  }
}
