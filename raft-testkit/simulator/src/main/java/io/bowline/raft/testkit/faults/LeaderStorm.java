package io.bowline.raft.testkit.faults;

import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.FaultArea;

/// Multi-step fault scenarios aimed at leaders and candidates. Like [StormFault], they look up the
/// current leader at injection time.
sealed interface LeaderStorm extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.NODE;
  }

  /// Partitions the leader from its peers, but not from clients, until a new leader has had time to
  /// commit. The old leader then rejoins with a longer log from an older term (§5.4.1).
  ///
  /// @param kills whether the new leader crashes before the old one rejoins
  /// @param leadNanos how long the new leader serves first
  record LongTail(boolean kills, long leadNanos) implements LeaderStorm {
    private static final long POLL_NANOS = 20_000_000;

    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      if (leader < 0 || cluster.size() < 3) {
        return () -> {};
      }
      LongTailScenario tail = new LongTailScenario(cluster, leader, this);
      tail.block(true);
      tail.pollForNewLeader();
      return tail::end;
    }

    private static final class LongTailScenario {
      private final Cluster cluster;
      private final int oldLeader;
      private final LongTail fault;
      private boolean cut;
      private boolean ended;
      private int killed = -1;

      LongTailScenario(Cluster cluster, int oldLeader, LongTail fault) {
        this.cluster = cluster;
        this.oldLeader = oldLeader;
        this.fault = fault;
      }

      void block(boolean blocked) {
        cut = blocked;
        for (int slot = 0; slot < cluster.size(); slot++) {
          if (slot != oldLeader) {
            cluster.network().block(oldLeader, slot, blocked);
            cluster.network().block(slot, oldLeader, blocked);
          }
        }
      }

      void pollForNewLeader() {
        if (ended) {
          return;
        }
        if (cluster.leaderSlot() == oldLeader) {
          schedule(POLL_NANOS, this::pollForNewLeader);
        } else {
          schedule(fault.leadNanos(), this::rejoinOldLeader);
        }
      }

      private void rejoinOldLeader() {
        int now = cluster.leaderSlot();
        if (ended || now == oldLeader) {
          return;
        }
        if (fault.kills()) {
          killed = now;
          cluster.crash(now);
        }
        block(false);
      }

      void end() {
        ended = true;
        if (cut) {
          block(false);
        }
        if (killed >= 0) {
          cluster.restart(killed);
        }
      }

      private void schedule(long nanos, Runnable next) {
        Simulation simulation = cluster.simulation();
        simulation.world(simulation.now() + nanos, oldLeader, "long tail", next);
      }
    }
  }

  /// Freezes the running leader's clock and partitions it into a minority. Its timeouts never
  /// expire, so only the heartbeat round that confirms leadership prevents stale reads (thesis
  /// §6.4). The partition heals before the clock resumes.
  ///
  /// @param nanos how long the clock is frozen
  /// @param answersLate whether replies to the last heartbeats are delayed until the partition
  ///   heals; they must not confirm reads that arrived in the meantime
  /// @param order the seed that selects the minority
  record StoodClock(long nanos, boolean answersLate, long order) implements LeaderStorm {
    private static final long ROUNDS_NANOS = 250_000_000;

    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      if (leader < 0 || cluster.size() < 3) {
        return () -> {};
      }
      boolean[] minority = minority(cluster.size(), leader);
      if (answersLate) {
        delay(cluster, minority, leader, true);
        Simulation simulation = cluster.simulation();
        simulation.world(
            simulation.now() + ROUNDS_NANOS,
            leader,
            "clock stands",
            () -> freezeClock(cluster, minority, leader));
      } else {
        freezeClock(cluster, minority, leader);
      }
      return () -> {};
    }

    /// Selects a random minority that includes the leader.
    private boolean[] minority(int size, int leader) {
      boolean[] minority = new boolean[size];
      minority[leader] = true;
      Prng random = new Prng(order);
      for (int left = random.nextInt((size - 1) / 2); left > 0; ) {
        int other = random.nextInt(size);
        left -= minority[other] ? 0 : 1;
        minority[other] = true;
      }
      return minority;
    }

    private void freezeClock(Cluster cluster, boolean[] minority, int leader) {
      Simulation simulation = cluster.simulation();
      cluster.stopClock(leader, nanos);
      LeaderStorm.block(cluster, minority, true);
      for (int eighths = 2; eighths < 6 && cluster.history().readModes().hasLeases(); eighths++) {
        simulation.world(
            simulation.now() + nanos * eighths / 8,
            leader,
            "reads by lease",
            () -> cluster.operators().readByLease(leader));
      }
      simulation.world(
          simulation.now() + nanos * 3 / 4,
          leader,
          "paths open",
          () -> {
            LeaderStorm.block(cluster, minority, false);
            delay(cluster, minority, leader, false);
          });
    }

    private static void delay(Cluster cluster, boolean[] side, int leader, boolean late) {
      for (int slot = 0; slot < side.length; slot++) {
        if (!side[slot]) {
          cluster.network().delay(slot, leader, late);
        }
      }
    }
  }

  /// Makes three successive leaders write at the same indexes. The first is partitioned away with
  /// uncommitted entries, and the second as soon as it is elected. The partition heals after a
  /// third election. Clients reach all nodes throughout.
  ///
  /// If the first leader shares the second's partition, its log tail is overwritten twice.
  /// Otherwise it may be re-elected, so that entries of an older term replace newer ones (§5.4.2).
  ///
  /// @param leadNanos how long the third leader serves before the partition heals
  /// @param order the seed that selects the nodes partitioned with the first two leaders
  record ThreeLeaders(long leadNanos, long order) implements LeaderStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      if (leader < 0 || cluster.size() < 3) {
        return () -> {};
      }
      ThreeLeadersScenario scenario = new ThreeLeadersScenario(cluster, leader, this);
      scenario.begin();
      return scenario::end;
    }

    /// Partitions each successive leader from the majority.
    private static final class ThreeLeadersScenario implements SimulatedNetwork.Observer {
      private final Cluster cluster;
      private final int first;
      private final ThreeLeaders fault;
      private final Prng random;
      private final boolean canIsolateTwo;
      private boolean[] side;
      private int leading = -1;
      private int leaders = 1;

      ThreeLeadersScenario(Cluster cluster, int first, ThreeLeaders fault) {
        this.cluster = cluster;
        this.first = first;
        this.fault = fault;
        this.random = new Prng(fault.order());
        // Two nodes may be cut off together only in a cluster of five or more, where the rest
        // still form a quorum.
        this.canIsolateTwo = cluster.size() >= 5;
        this.side = new boolean[cluster.size()];
      }

      void begin() {
        side[first] = true;
        if (canIsolateTwo && random.nextBoolean()) {
          side[(first + 1 + random.nextInt(cluster.size() - 1)) % cluster.size()] = true;
        }
        LeaderStorm.block(cluster, side, true);
        cluster.network().observe(this);
        write(first);
      }

      /// Gives a leader that is cut off uncommitted entries, even if no client finds it.
      private void write(int leader) {
        cluster.node(leader).triggerCompaction();
      }

      /// Detects each new leader by the first message that it sends, so that the second leader can
      /// be cut off before that message reaches every node.
      @Override
      public void sent(int from, int to, Message message) {
        if (side[from] || from == leading || cluster.leaderSlot() != from || leaders == 3) {
          return;
        }
        leading = from;
        leaders++;
        Simulation simulation = cluster.simulation();
        if (leaders == 2) {
          simulation.world(simulation.now(), from, "second leader", () -> cut(from));
        } else {
          simulation.world(simulation.now() + fault.leadNanos(), from, "all meet", this::end);
        }
      }

      private void cut(int second) {
        if (leaders == 2) {
          LeaderStorm.block(cluster, side, false);
          side = new boolean[cluster.size()];
          side[second] = true;
          side[first] = canIsolateTwo && random.nextBoolean();
          LeaderStorm.block(cluster, side, true);
          write(second);
        }
      }

      void end() {
        if (leaders <= 3) {
          leaders = 4;
          cluster.network().unobserve(this);
          LeaderStorm.block(cluster, side, false);
        }
      }
    }
  }

  /// Tests that a vote survives a restart (§5.2). Two nodes are partitioned from each other, and
  /// the rest are paused until both are ready to campaign in the same term. Each voter crashes
  /// right after granting its vote, and the other candidate asks it after the restart. Half of the
  /// time, the vote replies are lost too.
  ///
  /// @param sleepNanos the length of the pause; above two election timeouts, so that both
  ///   candidates are waiting
  /// @param downNanos how long each voter stays down
  /// @param order the seed that selects the candidates
  record SecondVote(long sleepNanos, long downNanos, long order) implements LeaderStorm {
    @Override
    public Runnable strike(Cluster cluster) {
      int size = cluster.size();
      if (size < 3) {
        return () -> {};
      }
      Prng random = new Prng(order);
      int one = random.nextInt(size);
      int other = (one + 1 + random.nextInt(size - 1)) % size;
      for (int slot = 0; slot < size; slot++) {
        if (slot != one && slot != other) {
          cluster.pause(slot, sleepNanos);
        }
      }
      block(cluster, one, other, true);
      VoterCrasher voters = new VoterCrasher(cluster, one, other, downNanos, random.nextBoolean());
      cluster.network().observe(voters);
      return () -> {
        cluster.network().unobserve(voters);
        block(cluster, one, other, false);
        for (int slot = 0; slot < size; slot++) {
          cluster.restart(slot);
        }
      };
    }

    private static void block(Cluster cluster, int one, int other, boolean blocked) {
      cluster.network().block(one, other, blocked);
      cluster.network().block(other, one, blocked);
    }

    /// Crashes each voter once, as soon as it grants a vote.
    private static final class VoterCrasher implements SimulatedNetwork.Observer {
      private final Cluster cluster;
      private final int one;
      private final int other;
      private final long downNanos;
      private final boolean losesVotes;
      private final boolean[] killed;

      VoterCrasher(Cluster cluster, int one, int other, long downNanos, boolean losesVotes) {
        this.cluster = cluster;
        this.one = one;
        this.other = other;
        this.downNanos = downNanos;
        this.losesVotes = losesVotes;
        this.killed = new boolean[cluster.size()];
      }

      @Override
      public void sent(int from, int to, Message message) {
        boolean asked = to == one || to == other;
        if (asked && message instanceof Message.VoteReply reply && reply.granted()) {
          kill(from, to);
        }
      }

      private void kill(int voter, int candidate) {
        if (killed[voter] || voter == one || voter == other) {
          return;
        }
        killed[voter] = true;
        Simulation simulation = cluster.simulation();
        long now = simulation.now();
        simulation.world(now, voter, "voted and dies", () -> cluster.crash(voter));
        simulation.world(now + downNanos, voter, "voter is back", () -> cluster.restart(voter));
        // Dropping the vote replies means that neither candidate wins, so both ask again.
        if (losesVotes) {
          cluster.network().block(voter, candidate, true);
          simulation.world(
              now + downNanos,
              voter,
              "voter is heard",
              () -> cluster.network().block(voter, candidate, false));
        }
      }
    }
  }

  /// Blocks or unblocks all links between the given nodes and the remaining nodes.
  private static void block(Cluster cluster, boolean[] side, boolean blocked) {
    for (int from = 0; from < side.length; from++) {
      for (int to = 0; to < side.length; to++) {
        if (side[from] != side[to]) {
          cluster.network().block(from, to, blocked);
        }
      }
    }
  }
}
