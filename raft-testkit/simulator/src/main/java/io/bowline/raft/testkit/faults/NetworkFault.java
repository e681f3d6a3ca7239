package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/// Faults in the network between machines.
public sealed interface NetworkFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.NETWORK;
  }

  /// Replaces a number in one of a member's next messages with an impossible value. The receiver
  /// must neither accept the value nor halt.
  ///
  /// @param skips the number of messages to leave unchanged first
  /// @param number the index of the numeric field, modulo the number of such fields
  /// @param value the replacement, capped at the maximum for an `int` field
  record AbsurdNumber(NodeId node, int skips, int number, long value) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.network().invalidNumbers().schedule(cluster.slot(node), skips, number, value);
      return () -> {};
    }
  }

  /// Partitions one node from all other nodes and clients.
  record Isolate(NodeId node) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return new Partition(new TreeSet<>(List.of(node)), true, true).strike(cluster);
    }
  }

  /// Partitions some nodes from the remaining nodes and all clients, in one or both directions.
  ///
  /// @param side the nodes to separate
  /// @param out whether their outgoing messages are dropped
  /// @param in whether their incoming messages are dropped
  record Partition(SortedSet<NodeId> side, boolean out, boolean in) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      block(cluster, true);
      return () -> block(cluster, false);
    }

    private void block(Cluster cluster, boolean blocked) {
      SimulatedNetwork network = cluster.network();
      for (int a = 0; a < cluster.machines(); a++) {
        for (int b = 0; b < cluster.machines(); b++) {
          if (isInside(cluster, a) && !isInside(cluster, b)) {
            if (out) {
              network.block(a, b, blocked);
            }
            if (in) {
              network.block(b, a, blocked);
            }
          }
        }
      }
    }

    private boolean isInside(Cluster cluster, int slot) {
      return slot < cluster.size() && side.contains(cluster.id(slot));
    }
  }

  /// Splits the nodes into two sides that can both reach the `middle` node but not each other.
  record Bridge(NodeId middle, SortedSet<NodeId> side) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      block(cluster, true);
      return () -> block(cluster, false);
    }

    private void block(Cluster cluster, boolean blocked) {
      for (int a = 0; a < cluster.size(); a++) {
        for (int b = 0; b < cluster.size(); b++) {
          NodeId one = cluster.id(a);
          NodeId other = cluster.id(b);
          boolean apart = side.contains(one) != side.contains(other);
          if (apart && !one.equals(middle) && !other.equals(middle)) {
            cluster.network().block(a, b, blocked);
          }
        }
      }
    }
  }

  /// Blocks the links of some nodes one by one and unblocks them in a different order
  /// (FoundationDB's swizzle-clogging).
  ///
  /// @param side the nodes whose links are affected
  /// @param stepNanos the mean time between link changes
  /// @param order the seed that determines the sequence of links
  record Swizzle(SortedSet<NodeId> side, long stepNanos, long order) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      List<int[]> paths = new ArrayList<>();
      for (NodeId id : side) {
        int slot = cluster.slot(id);
        for (int other = 0; other < cluster.size(); other++) {
          if (other != slot) {
            paths.add(new int[] {slot, other});
            paths.add(new int[] {other, slot});
          }
        }
      }
      Prng random = new Prng(order);
      boolean[] clogged = new boolean[paths.size()];
      boolean[] ended = new boolean[1];
      scheduleToggle(cluster, random, paths, clogged, ended);
      return () -> {
        ended[0] = true;
        for (int i = 0; i < clogged.length; i++) {
          setBlocked(cluster, paths, clogged, i, false);
        }
      };
    }

    private void scheduleToggle(
        Cluster cluster, Prng random, List<int[]> paths, boolean[] clogged, boolean[] ended) {
      Simulation simulation = cluster.simulation();
      simulation.world(
          simulation.now() + stepNanos / 2 + random.nextLong(stepNanos + 1),
          -1,
          "swizzle",
          () -> {
            if (!ended[0] && !paths.isEmpty()) {
              int next = random.nextInt(paths.size());
              setBlocked(cluster, paths, clogged, next, !clogged[next]);
              scheduleToggle(cluster, random, paths, clogged, ended);
            }
          });
    }

    private static void setBlocked(
        Cluster cluster, List<int[]> paths, boolean[] clogged, int which, boolean blocked) {
      if (clogged[which] != blocked) {
        clogged[which] = blocked;
        cluster.network().block(paths.get(which)[0], paths.get(which)[1], blocked);
      }
    }
  }

  /// Multiplies the latency of a link, in one direction, by the given factor.
  record SlowPath(NodeId from, NodeId to, int factor) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int a = cluster.slot(from);
      int b = cluster.slot(to);
      cluster.network().slow(a, b, factor);
      return () -> cluster.network().slow(a, b, 0);
    }
  }

  /// Silently drops messages from one node to another, undetected by keep-alives. The connection is
  /// reset when the fault ends.
  record HalfOpen(NodeId from, NodeId to) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int a = cluster.slot(from);
      int b = cluster.slot(to);
      cluster.network().halfOpen(a, b, true);
      return () -> cluster.network().halfOpen(a, b, false);
    }
  }

  /// Fails each of a node's sends with the given probability. The transport reports the failure and
  /// the connection stays open.
  record SendsFail(NodeId node, double probability) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      double[] failures = cluster.network().rates().failures[cluster.slot(node)];
      Arrays.fill(failures, probability);
      return () -> Arrays.fill(failures, 0);
    }
  }

  /// Makes a node refuse new connections.
  record Refusing(NodeId node) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      cluster.network().refuse(slot, true);
      return () -> cluster.network().refuse(slot, false);
    }
  }

  /// Holds a node's outgoing messages, including those in flight. They are delivered when the fault
  /// ends, even if nodes have restarted since.
  record Held(NodeId node) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      int slot = cluster.slot(node);
      cluster.network().hold(slot, true);
      return () -> cluster.network().hold(slot, false);
    }
  }

  /// Drops each message with the given probability. Has no effect in runs that simulate ordered,
  /// TCP-like connections.
  record Loss(double probability) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.network().rates().loss = probability;
      return () -> cluster.network().rates().loss = 0;
    }
  }

  /// With the given probability, delivers a message again up to 30 s later. Has no effect in runs
  /// that simulate ordered, TCP-like connections.
  record Duplicates(double probability) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.network().rates().duplicates = probability;
      return () -> cluster.network().rates().duplicates = 0;
    }
  }

  /// With the given probability, delivers a message again up to 60 s later, even if its sender has
  /// crashed. Has no effect in runs that simulate ordered, TCP-like connections.
  record Stale(double probability) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.network().rates().stale = probability;
      return () -> cluster.network().rates().stale = 0;
    }
  }

  /// Resets the connection on each send with the given probability.
  record Resets(double probability) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.network().rates().resets = probability;
      return () -> cluster.network().rates().resets = 0;
    }
  }

  /// With the given probability, flips one to eight bits of a message. A checksum must reject it.
  record Corruption(double probability) implements NetworkFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.network().rates().corruption = probability;
      return () -> cluster.network().rates().corruption = 0;
    }
  }

  /// Limits the rate at which a node sends on each of its connections to other nodes.
  record BandwidthLimit(NodeId node, long bytesPerSecond) implements NetworkFault {
    /// Throws [IllegalArgumentException] unless `bytesPerSecond` is positive.
    public BandwidthLimit {
      if (bytesPerSecond <= 0) {
        throw new IllegalArgumentException(
            "bytesPerSecond=" + bytesPerSecond + " must be positive");
      }
    }

    @Override
    public Runnable strike(Cluster cluster) {
      limit(cluster, bytesPerSecond);
      return () -> limit(cluster, 0);
    }

    private void limit(Cluster cluster, long limit) {
      for (int other = 0; other < cluster.size(); other++) {
        cluster.network().limitBandwidth(cluster.slot(node), other, limit);
      }
    }
  }

  /// Silently drops the Raft messages from a node that exceed `maxBytes`. As with a wrong MTU,
  /// heartbeats and votes can arrive while entries do not.
  record LargeMessageLoss(NodeId node, int maxBytes) implements NetworkFault {
    /// Throws [IllegalArgumentException] unless `maxBytes` is positive.
    public LargeMessageLoss {
      if (maxBytes <= 0) {
        throw new IllegalArgumentException("maxBytes=" + maxBytes + " must be positive");
      }
    }

    @Override
    public Runnable strike(Cluster cluster) {
      limit(cluster, maxBytes);
      return () -> limit(cluster, 0);
    }

    private void limit(Cluster cluster, int limit) {
      for (int other = 0; other < cluster.size(); other++) {
        cluster.network().dropLargerThan(cluster.slot(node), other, limit);
      }
    }
  }
}
