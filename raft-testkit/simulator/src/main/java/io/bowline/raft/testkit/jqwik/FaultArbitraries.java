package io.bowline.raft.testkit.jqwik;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.faults.ClientFault;
import io.bowline.raft.testkit.faults.ClockFault;
import io.bowline.raft.testkit.faults.DiskFault;
import io.bowline.raft.testkit.faults.Fault;
import io.bowline.raft.testkit.faults.NetworkFault;
import io.bowline.raft.testkit.faults.NodeFault;
import io.bowline.raft.testkit.faults.OperatorFault;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;

/// Provides a jqwik arbitrary for each kind of fault. Each arbitrary chooses the affected nodes and
/// the severity.
///
/// Faults shrink towards node `n1`, fewer nodes, both directions and lower severity. The schedule
/// sets the duration of a fault, unless the fault has its own duration, as a pause does.
public final class FaultArbitraries {
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final int nodes;
  private final int clients;

  FaultArbitraries(int nodes, int clients) {
    if (nodes < 1 || nodes > RunPlan.MAX_NODES || clients < 1 || clients > RunPlan.MAX_CLIENTS) {
      throw new IllegalArgumentException(
          "nodes must be 1 to "
              + RunPlan.MAX_NODES
              + " and clients 1 to "
              + RunPlan.MAX_CLIENTS
              + ", got "
              + nodes
              + " nodes, "
              + clients
              + " clients");
    }
    this.nodes = nodes;
    this.clients = clients;
  }

  static Arbitrary<Long> millis(long min, long max) {
    return Arbitraries.longs()
        .between(min, max)
        .withDistribution(RandomDistribution.uniform())
        .withoutEdgeCases();
  }

  private static Arbitrary<Long> nanos(long minMillis, long maxMillis) {
    return millis(minMillis, maxMillis).map(value -> value * NANOS_PER_MILLI);
  }

  private Arbitrary<NodeId> node() {
    return Arbitraries.of(
        IntStream.rangeClosed(1, nodes).mapToObj(number -> NodeId.of("n" + number)).toList());
  }

  private Arbitrary<SortedSet<NodeId>> nodeSubset() {
    return node().set().ofMinSize(1).ofMaxSize(Math.max(1, nodes - 1)).map(TreeSet::new);
  }

  private static Arbitrary<Double> percent(int max) {
    return Arbitraries.integers().between(1, max).map(value -> value / 100.0);
  }

  /// Generates the probability that an unsynced sector survives a power cut.
  private static Arbitrary<Double> survival() {
    return Arbitraries.of(0.0, 0.5, 1.0);
  }

  /// Generates the number of disk mutations until a process crashes.
  private static Arbitrary<Integer> mutationCount() {
    return Arbitraries.integers().between(1, 20);
  }

  private static Arbitrary<Long> shuffleSeed() {
    return Arbitraries.longs().between(0, Integer.MAX_VALUE).dontShrink();
  }

  // ---- Network faults

  /// Generates faults that disconnect one node from all other nodes and from the clients.
  public Arbitrary<Fault> isolations() {
    return node().map(NetworkFault.Isolate::new);
  }

  /// Generates partitions that separate some nodes from the other nodes and the clients, in one or
  /// both directions.
  public Arbitrary<Fault> partitions() {
    return Combinators.combine(nodeSubset(), Arbitraries.of(0, 1, 2))
        .as((side, direction) -> new NetworkFault.Partition(side, direction != 2, direction != 1));
  }

  /// Generates partitions in which the two sides cannot reach each other, but both reach one bridge
  /// node.
  public Arbitrary<Fault> bridges() {
    return Combinators.combine(node(), nodeSubset()).as(NetworkFault.Bridge::new);
  }

  /// Generates faults that block the network paths of some nodes one by one, then unblock them in a
  /// different order.
  public Arbitrary<Fault> flappings() {
    return Combinators.combine(nodeSubset(), nanos(50, 1_000), shuffleSeed())
        .as(NetworkFault.Swizzle::new);
  }

  /// Generates faults that multiply the latency from one node to another by 5 to 50.
  public Arbitrary<Fault> slowPaths() {
    return Combinators.combine(node(), node(), Arbitraries.integers().between(5, 50))
        .as(NetworkFault.SlowPath::new);
  }

  /// Generates faults that silently drop the traffic from one node to another, then reset the
  /// connection.
  public Arbitrary<Fault> halfOpenConnections() {
    return Combinators.combine(node(), node()).as(NetworkFault.HalfOpen::new);
  }

  /// Generates faults that make a node refuse new connections.
  public Arbitrary<Fault> refusedConnections() {
    return node().map(NetworkFault.Refusing::new);
  }

  /// Generates faults that delay a node's outgoing messages until the fault ends.
  public Arbitrary<Fault> heldMessages() {
    return node().map(NetworkFault.Held::new);
  }

  /// Generates faults in which a node's transport drops 1% to 100% of outgoing messages while its
  /// connections stay open.
  public Arbitrary<Fault> failingSends() {
    return Combinators.combine(node(), percent(100)).as(NetworkFault.SendsFail::new);
  }

  /// Generates faults that drop each message with a probability of 1% to 30%. They affect only
  /// seeds that simulate a lossy network, which is half of all seeds.
  public Arbitrary<Fault> messageLoss() {
    return percent(30).map(NetworkFault.Loss::new);
  }

  /// Generates faults that duplicate each message with a probability of 1% to 30%. They affect only
  /// seeds that simulate a lossy network.
  public Arbitrary<Fault> duplicates() {
    return percent(30).map(NetworkFault.Duplicates::new);
  }

  /// Generates faults that redeliver each message up to a minute later, with a probability of 1% to
  /// 10%. They affect only seeds that simulate a lossy network.
  public Arbitrary<Fault> staleMessages() {
    return percent(10).map(NetworkFault.Stale::new);
  }

  /// Generates faults in which each send resets its connection with a probability of 0.1% to 2%.
  public Arbitrary<Fault> resets() {
    return Arbitraries.integers().between(1, 20).map(value -> new NetworkFault.Resets(value / 1e3));
  }

  /// Generates faults that flip bits in each message with a probability of 0.1% to 2%.
  public Arbitrary<Fault> corruption() {
    return Arbitraries.integers()
        .between(1, 20)
        .map(value -> new NetworkFault.Corruption(value / 1e3));
  }

  // ---- Process and machine faults

  /// Generates faults that kill a process and restart it when the fault ends.
  public Arbitrary<Fault> crashes() {
    return node().map(NodeFault.Crash::new);
  }

  /// Generates faults that kill a process at one of its next 20 disk mutations, with or without a
  /// power cut.
  public Arbitrary<Fault> crashesInCalls() {
    Arbitrary<Double> kept = Arbitraries.of(Double.NaN, 0.0, 0.5, 1.0);
    return Combinators.combine(node(), mutationCount(), kept).as(NodeFault.CrashInCall::new);
  }

  /// Generates power cuts of one machine, which may lose some or all of its unsynced data.
  public Arbitrary<Fault> powerCuts() {
    return Combinators.combine(node(), survival()).as(NodeFault.PowerCut::new);
  }

  /// Generates power cuts that are followed by a second power cut during recovery.
  public Arbitrary<Fault> doublePowerCuts() {
    return Combinators.combine(node(), mutationCount(), survival())
        .as(NodeFault.DoublePowerCut::new);
  }

  /// Generates simultaneous power cuts of all machines.
  public Arbitrary<Fault> powerCutsOfAll() {
    return survival().map(NodeFault.PowerCutOfAll::new);
  }

  /// Generates faults that pause a process for 0.05 to 8 seconds while its clock keeps running.
  public Arbitrary<Fault> pauses() {
    return Combinators.combine(node(), nanos(50, 8_000)).as(NodeFault.Pause::new);
  }

  /// Generates faults that shut a node down cleanly and then restart it.
  public Arbitrary<Fault> stops() {
    return node().map(OperatorFault.Stop::new);
  }

  /// Generates rolling restarts of all nodes, 1 to 4 seconds apart.
  public Arbitrary<Fault> rollingRestarts() {
    return nanos(1_000, 4_000).map(OperatorFault.RollingRestart::new);
  }

  // ---- Disk faults

  /// Generates faults that stall every fsync on one disk for 0.2 to 8 seconds.
  public Arbitrary<Fault> slowDisks() {
    return Combinators.combine(node(), nanos(200, 8_000)).as(DiskFault.DiskStall::new);
  }

  /// Generates faults that fail the next fsync on one disk.
  public Arbitrary<Fault> failedForces() {
    return node().map(DiskFault.ForceFailure::new);
  }

  /// Generates faults that fail the next write on one disk.
  public Arbitrary<Fault> failedWrites() {
    return node().map(DiskFault.WriteFailure::new);
  }

  /// Generates faults that leave one disk without free space until the fault ends.
  public Arbitrary<Fault> fullDisks() {
    return node().map(DiskFault.DiskFull::new);
  }

  // ---- Clock and client faults

  /// Generates faults that make one clock run 0.1% to 5% fast or slow.
  public Arbitrary<Fault> clockRates() {
    return Combinators.combine(
            node(), Arbitraries.longs().between(1, 50), Arbitraries.of(1_000L, -1_000L))
        .as((id, permille, direction) -> new ClockFault.ClockRate(id, permille * direction));
  }

  /// Generates faults that suspend a machine, including its clock, for 1 to 15 seconds.
  public Arbitrary<Fault> suspensions() {
    return Combinators.combine(node(), nanos(1_000, 15_000)).as(ClockFault.Suspend::new);
  }

  /// Generates faults that kill a client and restart it with a new identity.
  public Arbitrary<Fault> clientCrashes() {
    return client().map(ClientFault.ClientCrash::new);
  }

  /// Generates faults that pause a client for 0.05 to 5 seconds.
  public Arbitrary<Fault> clientPauses() {
    return Combinators.combine(client(), nanos(50, 5_000)).as(ClientFault.ClientPause::new);
  }

  private Arbitrary<Integer> client() {
    return Arbitraries.integers().between(0, clients - 1);
  }

  // ---- All kinds combined

  /// Generates every kind of fault in this class with equal probability.
  public Arbitrary<Fault> any() {
    return Arbitraries.oneOf(
        List.of(
            crashes(),
            isolations(),
            partitions(),
            bridges(),
            flappings(),
            slowPaths(),
            halfOpenConnections(),
            refusedConnections(),
            heldMessages(),
            failingSends(),
            messageLoss(),
            duplicates(),
            staleMessages(),
            resets(),
            corruption(),
            crashesInCalls(),
            powerCuts(),
            doublePowerCuts(),
            powerCutsOfAll(),
            pauses(),
            stops(),
            rollingRestarts(),
            slowDisks(),
            failedForces(),
            failedWrites(),
            fullDisks(),
            clockRates(),
            suspensions(),
            clientCrashes(),
            clientPauses()));
  }
}
