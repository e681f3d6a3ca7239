package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedEnvironment;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.FaultArea;

/**
 * Scripts in which something comes when it should have been over: entries that are read for a
 * connection that has ended, a force of what was overwritten, a question for a vote behind the
 * leader's next word, the first leader's entries behind the second one's. Like {@link StormFault}
 * they look for the leader when they strike.
 */
sealed interface TimingStorm extends Fault {
  /** Between two looks at what a storm waits for. */
  long LOOK_NANOS = 20_000_000;

  /** A leader has been elected by then, if nothing else goes wrong. */
  long SOON_NANOS = 3_000_000_000L;

  @Override
  default FaultArea area() {
    return FaultArea.NODE;
  }

  /**
   * A follower falls behind, and while its leader reads old entries back for it, their connections
   * break and are made again: what was read belongs to a replication that is over.
   *
   * @param behindNanos how long it is cut off before
   * @param readNanos how long a read takes
   * @param follower which of the others, counted from the leader
   */
  record LateReadBack(long behindNanos, long readNanos, int follower) implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      SimulatedEnvironment world = leader < 0 ? null : cluster.node(leader).environment();
      if (world == null || cluster.size() < 3) {
        return () -> {};
      }
      int behind = (leader + 1 + follower % (cluster.size() - 1)) % cluster.size();
      ScenarioFaultInjector storm = new ScenarioFaultInjector(cluster, leader);
      storm.cut(behind, true);
      storm.later(
          behindNanos,
          () -> {
            storm.cut(behind, false);
            world.stage(Stage.BACKGROUND).eachStands(readNanos);
            breakInReads(cluster, storm, world, new int[] {leader, behind});
          });
      return () -> {
        storm.end();
        world.stage(Stage.BACKGROUND).release();
      };
    }

    /** Again and again: what waits for the background may be no read. */
    private void breakInReads(
        Cluster cluster, ScenarioFaultInjector storm, SimulatedEnvironment world, int[] between) {
      storm.look(
          () -> world.stage(Stage.BACKGROUND).waiting() > 0,
          () -> {
            cluster.network().breakBetween(between[0], between[1]);
            storm.later(readNanos, () -> breakInReads(cluster, storm, world, between));
          });
    }
  }

  /**
   * The writer of a log has to make room itself, for the background is late, and there is none:
   * what it writes is held until the fault is over (durability D-e).
   */
  record HeldForRoom(NodeId node) implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      SimulatedNode machine = cluster.node(cluster.slot(node));
      SimulatedEnvironment world = machine.environment();
      if (world == null) {
        return () -> {};
      }
      world.stage(Stage.BACKGROUND).eachStands(Long.MAX_VALUE / 4);
      machine.disk().full(true);
      return () -> {
        machine.disk().full(false);
        world.stage(Stage.BACKGROUND).release();
        cluster.restart(machine.slot());
      };
    }
  }

  /**
   * The messages of a leader are held until another node asks for votes; then the voter hears its
   * leader first, and the question behind it (thesis §4.2.3).
   *
   * @param lateNanos by how much the question comes later
   */
  record LateVoteRequest(long lateNanos) implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      if (leader < 0 || cluster.size() < 3) {
        return () -> {};
      }
      ScenarioFaultInjector storm = new ScenarioFaultInjector(cluster, leader);
      SimulatedNetwork network = cluster.network();
      SimulatedNetwork.Observer asked =
          (from, to, message) -> {
            if (message instanceof Message.RequestVote && from != leader && to != leader) {
              network.delay(from, to, true);
              network.delay(leader, to, false);
              storm.later(lateNanos, () -> network.delay(from, to, false));
            }
          };
      storm.delayAll(true);
      network.observe(asked);
      return () -> {
        network.unobserve(asked);
        storm.delayAll(false);
        storm.end();
      };
    }
  }

  /**
   * The first leader of all is cut off from the other nodes by the first thing that it sends: what
   * it has written from index 1 on is overwritten by the next one.
   */
  record FirstLeaderAlone() implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      if (cluster.size() < 3 || cluster.leaderSlot() >= 0) {
        return () -> {};
      }
      First first = new First(cluster);
      cluster.network().observe(first);
      return first::end;
    }

    private static final class First implements SimulatedNetwork.Observer {
      private final Cluster cluster;
      private @org.jspecify.annotations.Nullable ScenarioFaultInjector storm;

      First(Cluster cluster) {
        this.cluster = cluster;
      }

      @Override
      public void sent(int from, int to, Message message) {
        if (storm == null && cluster.leaderSlot() == from) {
          ScenarioFaultInjector begun = new ScenarioFaultInjector(cluster, from);
          storm = begun;
          begun.later(0, () -> begun.cutFromAll(true));
          begun.look(() -> cluster.leaderSlot() != from, () -> begun.cutFromAll(false));
        }
      }

      void end() {
        cluster.network().unobserve(this);
        if (storm != null) {
          storm.end();
        }
      }
    }
  }

  /**
   * A leader dies, and the disks of the followers stall when the next one leads: clients repeat
   * what they had asked at various times, all in one batch, and of its calls the first ones are
   * over before anything is committed.
   *
   * @param nanos how long the disks stall
   */
  record ApartDeadlines(long nanos) implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      if (leader < 0 || cluster.size() < 3) {
        return () -> {};
      }
      ScenarioFaultInjector storm = new ScenarioFaultInjector(cluster, leader);
      cluster.crash(leader);
      storm.look(
          () -> cluster.leaderSlot() != leader,
          () -> {
            for (int slot = 0; slot < cluster.size(); slot++) {
              if (slot != cluster.leaderSlot()) {
                cluster.stall(slot, nanos);
              }
            }
          });
      return () -> {
        storm.end();
        cluster.restart(leader);
      };
    }
  }

  /**
   * Nobody writes, and again and again the leader's state machine stands still for longer than a
   * read may wait: only the read's own deadline ends it then.
   *
   * @param nanos for how long the state machine stands each time
   */
  record OnlyReads(long nanos) implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      ScenarioFaultInjector storm = new ScenarioFaultInjector(cluster, 0);
      cluster.history().questions().onlyQueries(true);
      storm.later(SOON_NANOS, () -> stand(cluster, storm));
      return () -> {
        storm.end();
        cluster.history().questions().onlyQueries(false);
      };
    }

    private void stand(Cluster cluster, ScenarioFaultInjector storm) {
      int leader = cluster.leaderSlot();
      SimulatedEnvironment world = leader < 0 ? null : cluster.node(leader).environment();
      if (world != null) {
        world.stage(Stage.APPLY).nextStands(nanos);
      }
      storm.later(
          nanos + SOON_NANOS,
          () -> {
            boolean led = world != null && cluster.leaderSlot() == leader;
            cluster.simulation().marks().hitIf(led, FaultMark.READS_OUTLAST_THEIR_DEADLINE);
            stand(cluster, storm);
          });
    }
  }

  /**
   * A leader is cut off from the other nodes, not from its clients; when it is back, the first
   * entries that are sent to repair its log do not leave, on a connection that lives.
   *
   * @param aloneNanos for how long it is cut off after another leads
   */
  record RepairFails(long aloneNanos) implements TimingStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      int old = cluster.leaderSlot();
      if (old < 0 || cluster.size() < 3) {
        return () -> {};
      }
      ScenarioFaultInjector storm = new ScenarioFaultInjector(cluster, old);
      Repair repair = new Repair(storm, old);
      cluster.network().observe(repair);
      storm.cutFromAll(true);
      storm.look(
          () -> cluster.leaderSlot() != old,
          () -> storm.later(aloneNanos, () -> storm.cutFromAll(false)));
      return () -> {
        cluster.network().unobserve(repair);
        storm.fail(false, false);
        storm.end();
      };
    }

    /** Behind each refusal one message with entries fails. */
    private record Repair(ScenarioFaultInjector storm, int old)
        implements SimulatedNetwork.Observer {
      @Override
      public void sent(int from, int to, Message message) {
        if (from == old && message instanceof Message.AppendReply reply && !reply.matched()) {
          storm.fail(false, true);
        }
      }

      @Override
      public void refused(int from, int to, Message message) {
        if (to == old && message instanceof Message.AppendEntries) {
          storm.fail(false, false);
        }
      }
    }
  }

  /**
   * A leader's disk stalls in a write of entries that reach nobody. The next leader overwrites them
   * there, and tells of its commit over a new connection before that force returns: it proves
   * nothing of the entry that stands there now (durability O3). Nobody else writes meanwhile, so
   * that the new connection's first probe fits.
   *
   * @param stallNanos how long the force takes
   */
  record OverwriteInForce(long stallNanos) implements TimingStorm {
    private static final long WRITES_NANOS = 200_000_000;
    private static final long COMMIT_NANOS = 200_000_000;

    @Override
    public Runnable strike(Cluster cluster) {
      int old = cluster.leaderSlot();
      if (old < 0 || cluster.size() < 3) {
        return () -> {};
      }
      ScenarioFaultInjector storm = new ScenarioFaultInjector(cluster, old);
      cluster.stall(old, stallNanos);
      storm.fail(true, false);
      storm.later(WRITES_NANOS, () -> storm.keepWritersAway(true));
      storm.look(
          () -> cluster.leaderSlot() != old,
          () ->
              storm.later(
                  COMMIT_NANOS, () -> cluster.network().breakBetween(old, cluster.leaderSlot())));
      return () -> {
        storm.fail(false, false);
        storm.end();
      };
    }
  }
}
