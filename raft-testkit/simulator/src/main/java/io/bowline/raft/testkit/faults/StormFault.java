package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.checks.coverage.FaultMark;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;

/// Scripted fault sequences that expose known Raft implementation mistakes, and that independent
/// random faults would almost never produce. They look up the current leader at injection time.
sealed interface StormFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.NODE;
  }

  /// Reproduces Figure 8 of the Raft paper. In each round, the leader replicates to only one
  /// follower and crashes, and the previously crashed leader restarts.
  ///
  /// @param rounds the number of rounds
  /// @param roundNanos the mean time for which each leader replicates to one follower
  /// @param order the seed that selects the followers
  record Figure8(int rounds, long roundNanos, long order) implements StormFault {
    @Override
    public Runnable strike(Cluster cluster) {
      Round round = new Round(cluster, this);
      round.begin();
      return round::end;
    }

    private static final class Round {
      private final Cluster cluster;
      private final Figure8 storm;
      private final Prng random;
      private int roundsLeft;
      private int partitionedLeader = -1;
      private int reached = -1;
      private int killed = -1;

      Round(Cluster cluster, Figure8 storm) {
        this.cluster = cluster;
        this.storm = storm;
        this.random = new Prng(storm.order());
        this.roundsLeft = storm.rounds();
      }

      void begin() {
        int leader = cluster.leaderSlot();
        if (roundsLeft-- <= 0 || cluster.size() < 3) {
          end();
          return;
        }
        if (leader >= 0 && cluster.node(leader).isUp()) {
          partitionedLeader = leader;
          reached = (leader + 1 + random.nextInt(cluster.size() - 1)) % cluster.size();
          block(true);
        }
        schedule(this::kill);
      }

      private void kill() {
        if (partitionedLeader >= 0) {
          int victim = partitionedLeader;
          cluster.crash(victim);
          block(false);
          if (killed >= 0) {
            cluster.restart(killed);
          }
          killed = victim;
        }
        schedule(this::begin);
      }

      private void block(boolean blocked) {
        for (int slot = 0; slot < cluster.size(); slot++) {
          if (slot != partitionedLeader && slot != reached) {
            cluster.network().block(partitionedLeader, slot, blocked);
          }
        }
        partitionedLeader = blocked ? partitionedLeader : -1;
      }

      void end() {
        roundsLeft = 0;
        if (partitionedLeader >= 0) {
          block(false);
        }
        if (killed >= 0) {
          cluster.restart(killed);
          killed = -1;
        }
      }

      private void schedule(Runnable next) {
        Simulation simulation = cluster.simulation();
        long length = storm.roundNanos() / 2 + random.nextLong(storm.roundNanos());
        simulation.world(simulation.now() + length, -1, "figure 8", next);
      }
    }
  }

  /// Tests that recovery does not trust the page cache. A process crashes between a write and its
  /// fsync, restarts, acknowledges the entries that it recovered, and then loses power
  /// (durability.md rule D-h).
  ///
  /// @param stallNanos how long fsync stalls before the crash
  /// @param aliveNanos the time from the restart to the power cut
  record CacheStorm(NodeId node, long stallNanos, long aliveNanos) implements StormFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      Simulation simulation = cluster.simulation();
      cluster.stallDisk(slot, stallNanos);
      long dies = simulation.now() + stallNanos;
      simulation.world(dies - 1, slot, "cache storm", () -> cluster.crash(slot));
      simulation.world(dies + 1, slot, "start", () -> cluster.restart(slot));
      simulation.world(dies + aliveNanos, slot, "cut", () -> cluster.powerCut(slot, 0));
      return () -> cluster.restart(slot);
    }
  }

  /// Stalls a follower's disk while one leader appends entries and the next overwrites them. All
  /// the writes then complete at once.
  record AbaStorm(NodeId node, long nanos) implements StormFault {
    @Override
    public Runnable strike(Cluster cluster) {
      Simulation simulation = cluster.simulation();
      cluster.stallDisk(cluster.slot(node), nanos);
      int leader = cluster.leaderSlot();
      if (leader < 0) {
        return () -> {};
      }
      NetworkFault.Partition alone =
          new NetworkFault.Partition(new TreeSet<>(List.of(cluster.id(leader), node)), true, true);
      Runnable[] undo = new Runnable[1];
      simulation.world(
          simulation.now() + nanos / 8, leader, "aba", () -> undo[0] = alone.strike(cluster));
      simulation.world(
          simulation.now() + nanos * 3 / 4,
          leader,
          "aba over",
          () -> {
            if (undo[0] != null) {
              undo[0].run();
            }
          });
      return () -> {};
    }
  }

  /// Lets the leader reach only a randomly chosen bare majority.
  record MinimalQuorum(long order) implements StormFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int leader = Math.max(0, cluster.leaderSlot());
      int size = cluster.size();
      boolean[] reached = new boolean[size];
      Prng random = new Prng(order);
      reached[leader] = true;
      for (int some = 0; some < size / 2; ) {
        int next = random.nextInt(size);
        if (!reached[next]) {
          reached[next] = true;
          some++;
        }
      }
      block(cluster, leader, reached, true);
      return () -> block(cluster, leader, reached, false);
    }

    private static void block(Cluster cluster, int leader, boolean[] reached, boolean blocked) {
      for (int slot = 0; slot < reached.length; slot++) {
        if (!reached[slot]) {
          cluster.network().block(leader, slot, blocked);
        }
      }
    }
  }

  /// Crashes the leader, then cuts the power of all machines during the following election.
  record ElectionPowerCut(long afterNanos, double survival) implements StormFault {
    @Override
    public Runnable strike(Cluster cluster) {
      Simulation simulation = cluster.simulation();
      int leader = Math.max(0, cluster.leaderSlot());
      cluster.crash(leader);
      NodeFault.PowerCutOfAll all = new NodeFault.PowerCutOfAll(survival);
      simulation.world(
          simulation.now() + afterNanos, -1, "cut in election", () -> all.strike(cluster));
      return () -> {
        for (int slot = 0; slot < cluster.size(); slot++) {
          cluster.restart(slot);
        }
      };
    }
  }

  /// Crashes the leader after it applies a client's command but before it replies.
  ///
  /// @param clientToo whether the client also crashes; otherwise it retries at the next leader in
  ///   the same session
  record Unanswered(boolean clientToo) implements StormFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int[] died = {-1, -1};
      Cluster.Listener storm = (node, client) -> strike(cluster, node, client, died);
      cluster.onApplied(storm);
      return () -> {
        cluster.onApplied(null);
        if (died[0] >= 0) {
          cluster.restart(died[0]);
        }
        if (died[1] >= 0) {
          cluster.clients().get(died[1]).start();
        }
      };
    }

    private void strike(Cluster cluster, int node, int client, int[] died) {
      if (node != cluster.leaderSlot() || died[0] >= 0) {
        return;
      }
      cluster.onApplied(null);
      Marks marks = cluster.simulation().marks();
      marks.hit(FaultMark.LEADER_DIED_UNANSWERED);
      died[0] = node;
      cluster.crash(node);
      if (clientToo) {
        marks.hit(FaultMark.BOTH_DIED_UNANSWERED);
        died[1] = client;
        cluster.clients().get(client).crash();
        cluster.crashCoverage().clientDied();
      }
    }
  }

  /// Holds a node's outgoing messages while it loses power and restarts, then delivers them.
  record RejoinStorm(NodeId node, long downNanos) implements StormFault {
    @Override
    public Runnable strike(Cluster cluster) {
      Simulation simulation = cluster.simulation();
      int slot = cluster.slot(node);
      cluster.network().hold(slot, true);
      simulation.world(
          simulation.now() + downNanos / 2, slot, "rejoin storm", () -> cluster.powerCut(slot, 0));
      simulation.world(simulation.now() + downNanos, slot, "rejoins", () -> cluster.restart(slot));
      return () -> {
        cluster.network().hold(slot, false);
        cluster.restart(slot);
      };
    }
  }

  /// Proposes commands on the leader at a fixed rate, so that a concurrent fault finds some
  /// pending.
  ///
  /// @param count the commands in each batch
  /// @param paddingBytes the padding of each command
  /// @param gapNanos the interval between batches
  record LeaderWrites(int count, int paddingBytes, long gapNanos) implements StormFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return repeat(cluster, gapNanos, true, node -> node.write(count, paddingBytes));
    }
  }

  /// Makes the leader of three nodes commit after its successor's election. It is suspended while
  /// it stores a large entry that only one follower has. That follower is elected, but cannot
  /// replicate the entry. The old leader resumes, finishes its write, and has a majority in its old
  /// term.
  ///
  /// @param nanos how long the leader is suspended
  record LateCommit(long nanos) implements StormFault {
    private static final long REPLICATION_NANOS = 250_000_000;
    private static final int ENTRY_BYTES = 1_000;

    @Override
    public Runnable strike(Cluster cluster) {
      int leader = cluster.leaderSlot();
      if (leader < 0 || cluster.size() < 3) {
        return () -> {};
      }
      int successor = (leader + 1) % 3;
      int third = (leader + 2) % 3;
      ScenarioFaultInjector steps = new ScenarioFaultInjector(cluster, leader);
      steps.setLinkBlocked(third, true);
      cluster.network().dropLargerThan(successor, third, ENTRY_BYTES);
      cluster.stallDisk(leader, 2 * REPLICATION_NANOS);
      cluster.node(leader).write(1, ENTRY_BYTES);
      steps.schedule(
          REPLICATION_NANOS,
          () -> {
            steps.setIsolated(true);
            new ClockFault.Suspend(cluster.id(leader), nanos).strike(cluster);
          });
      return () -> {
        steps.end();
        cluster.network().dropLargerThan(successor, third, 0);
      };
    }
  }

  /// Reads at a fixed rate, so that a read meets a state that lasts only a few milliseconds. A mode
  /// that needs the leader is used there, and the others on every node.
  ///
  /// @param gapNanos the interval between reads
  record LocalReads(Mode mode, long gapNanos) implements StormFault {
    enum Mode {
      LINEARIZABLE,
      LEASE,
      ANY_MEMBER,
      AT_MOST_OLD
    }

    private static final long MAX_AGE_NANOS = 50_000_000;

    @Override
    public Runnable strike(Cluster cluster) {
      ReadMode read =
          switch (mode) {
            case LINEARIZABLE -> ReadMode.linearizable();
            case LEASE -> ReadMode.lease();
            case ANY_MEMBER -> ReadMode.anyMember();
            case AT_MOST_OLD -> new ReadMode.AtMostOld(MAX_AGE_NANOS);
          };
      return repeat(cluster, gapNanos, read.needsLeader(), node -> node.read(read));
    }
  }

  private static Runnable repeat(
      Cluster cluster, long gapNanos, boolean leaderOnly, Consumer<SimulatedNode> call) {
    ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, 0);
    injector.repeat(
        gapNanos,
        () ->
            cluster.nodes().stream().filter(node -> !leaderOnly || node.isLeader()).forEach(call));
    return injector::end;
  }
}
