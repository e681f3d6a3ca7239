package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/// Generates a run's faults from its seed. Each seed enables a random subset of the fault kinds,
/// each with its own frequency and targets. This is swarm testing: enabling every kind in every run
/// would hide bugs. See docs/development.md.
final class FaultGenerator {
  private static final long SECOND = 1_000_000_000L;
  private static final long MILLI = 1_000_000L;

  /// A duration longer than any run, for faults that stay active until the run ends all faults.
  static final long WHOLE_RUN = 3_600 * SECOND;

  private final Simulation simulation;
  private final Cluster cluster;
  private final Nemesis nemesis;
  private final Prng random;

  FaultGenerator(Simulation simulation, Cluster cluster, Nemesis nemesis) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.nemesis = nemesis;
    this.random = simulation.random("nemesis");
  }

  void begin() {
    scheduleNetworkFaults();
    scheduleNodeFaults();
    scheduleDiskFaults();
    scheduleDamageFaults();
    scheduleClockFaults();
    scheduleClientAndRestartFaults();
    scheduleScenarios();
    if (cluster.hosts().rebuilds()) {
      new CorruptionFaultGenerator(this, nemesis, simulation.random("corruption")).begin();
    }
    if (cluster.hosts().autopilot()) {
      scheduleAutopilotOperator();
    }
    new BootstrapFaultGenerator(this, nemesis, cluster, simulation.random("founding")).begin();
    new UserCodeFaultGenerator(this, simulation.random("foreign code")).begin();
    new SnapshotFaultGenerator(this, simulation.random("snapshots"))
        .begin(cluster.service().usesSimulatedDatabase(), cluster.hosts().rebuilds());
    new TimingFaultGenerator(this, nemesis, simulation.random("timing")).begin();
    new MembershipFaultGenerator(this, nemesis, cluster, simulation.random("members")).begin();
    new LeadershipFaultGenerator(this, nemesis, cluster, simulation.random("leadership")).begin();
  }

  private boolean oneIn(int seeds) {
    return random.nextInt(seeds) == 0;
  }

  private void scheduleNetworkFaults() {
    injectForEntireRun(
        new NetworkFault.Loss(oneIn(20) ? random.nextDouble() * 0.3 : randomProbability(0.1)));
    injectForEntireRun(new NetworkFault.Duplicates(randomProbability(0.2)));
    injectForEntireRun(new NetworkFault.Stale(randomProbability(0.05)));
    injectForEntireRun(new NetworkFault.Resets(random.logUniform(10, 1_000) * 1e-6));
    injectForEntireRun(
        new NetworkFault.Corruption(oneIn(2) ? 0 : random.logUniform(10, 1_000) * 1e-6));
    injectRepeatedly(oneIn(2), randomNanos(2, 30), this::partition, 0.2, 20);
    injectRepeatedly(oneIn(2), randomNanos(5, 30), this::slowPath, 1, 20);
    injectRepeatedly(
        oneIn(5),
        randomNanos(5, 60),
        () -> new NetworkFault.HalfOpen(pickTarget(), randomNode()),
        1,
        60);
    injectRepeatedly(
        oneIn(5), randomNanos(5, 60), () -> new NetworkFault.Refusing(pickTarget()), 0.5, 10);
    injectRepeatedly(
        oneIn(5), randomNanos(5, 60), () -> new NetworkFault.Held(pickTarget()), 0.2, 10);
    injectRepeatedly(oneIn(6), randomNanos(2, 30), this::sendsFail, 0.05, 5);
    injectRepeatedly(oneIn(10), randomNanos(5, 30), this::swizzle, 3, 20);
    injectRepeatedly(oneIn(6), randomNanos(1, 10), this::absurdNumber, 0.5, 5);
  }

  private void injectForEntireRun(NetworkFault fault) {
    if (!FaultTextCodec.format(fault).endsWith("=0.0")) {
      nemesis.inject(fault, WHOLE_RUN);
    }
  }

  private double randomProbability(double max) {
    double drawn = random.nextDouble() * max;
    return random.nextInt(5) < 2 ? 0 : drawn;
  }

  private void scheduleNodeFaults() {
    injectRepeatedly(oneIn(2), randomNanos(5, 60), this::crash, 0.1, 10);
    injectRepeatedly(oneIn(2), randomNanos(5, 60), this::powerCut, 0.1, 10);
    injectRepeatedly(oneIn(2), randomNanos(5, 60), this::pause, 1, 2);
    injectRepeatedly(oneIn(5), randomNanos(10, 60), this::doubleCut, 0.5, 5);
    injectOnce(
        oneIn(5),
        randomNanos(3, 30),
        () -> new NodeFault.PowerCutOfAll(randomSectorSurvival()),
        0.1,
        5);
    injectOnce(oneIn(10), randomNanos(3, 30), this::rollingCuts, 1, 2);
  }

  private void scheduleDiskFaults() {
    injectRepeatedly(oneIn(2), randomNanos(10, 60), this::diskStall, 1, 2);
    injectRepeatedly(
        oneIn(4), randomNanos(10, 60), () -> new DiskFault.ForceFailure(pickTarget()), 0.5, 10);
    injectRepeatedly(
        oneIn(8), randomNanos(10, 60), () -> new DiskFault.WriteFailure(pickTarget()), 0.5, 10);
    injectRepeatedly(
        oneIn(4), randomNanos(10, 60), () -> new DiskFault.DiskFull(pickTarget()), 1, 15);
    injectRepeatedly(
        oneIn(8), randomNanos(10, 60), () -> new DiskFault.NoHandles(pickTarget()), 1, 30);
  }

  private void scheduleDamageFaults() {
    injectOnce(oneIn(12), randomNanos(4, 30), () -> new DamageFault.Wipe(pickTarget()), 0.1, 10);
    injectOnce(oneIn(12), randomNanos(2, 15), () -> new DamageFault.OldCopy(pickTarget()), 1, 20);
    injectOnce(
        oneIn(20),
        randomNanos(4, 30),
        () -> new DamageFault.CloneOf(pickTarget(), randomNode()),
        0.1,
        5);
    injectOnce(oneIn(10), randomNanos(4, 30), this::rot, 0.1, 5);
    injectRepeatedly(oneIn(12), randomNanos(5, 30), this::ballotRot, 0.1, 5);
    injectOnce(oneIn(12), randomNanos(4, 30), this::misdirected, 0.1, 5);
    injectRepeatedly(oneIn(20), randomNanos(5, 30), this::spoiltNeighbour, 1, 5);
  }

  private Fault rot() {
    return new DamageFault.Rot(pickTarget(), random.nextInt(3), random.nextLong(1L << 32));
  }

  private Fault ballotRot() {
    return new DamageFault.BallotRot(pickTarget(), random.nextBoolean(), random.nextLong(1L << 32));
  }

  private Fault misdirected() {
    return new DamageFault.Misdirected(pickTarget(), random.nextLong(1L << 32));
  }

  private Fault spoiltNeighbour() {
    return new DamageFault.SpoiltNeighbour(
        pickTarget(), random.logUniform(20 * MILLI, SECOND), randomSectorSurvival());
  }

  private void scheduleClockFaults() {
    if (oneIn(10)) {
      long fivePercent = random.nextBoolean() ? 50_000 : -50_000;
      nemesis.inject(new ClockFault.ClockRate(pickTarget(), fivePercent), WHOLE_RUN);
    }
    injectRepeatedly(oneIn(5), randomNanos(10, 60), this::suspend, 1, 2);
  }

  private void scheduleClientAndRestartFaults() {
    int clients = cluster.clients().size();
    injectRepeatedly(
        oneIn(2),
        randomNanos(2, 30),
        () -> new ClientFault.ClientCrash(random.nextInt(clients)),
        0.01,
        2);
    injectRepeatedly(
        oneIn(5), randomNanos(2, 30), () -> clientPause(random.nextInt(clients)), 1, 2);
    injectRepeatedly(
        oneIn(2), randomNanos(5, 60), () -> new OperatorFault.Stop(pickTarget()), 0.5, 5);
    injectOnce(oneIn(10), randomNanos(3, 30), this::rollingRestart, 1, 2);
  }

  private void scheduleAutopilotOperator() {
    // This changes nothing, but makes a replay of the recorded faults use autopilot.
    nemesis.inject(
        new AutopilotFault.Scale(cluster.protocol().bootstrap().initialMemberCount()), 0);
    injectOnce(true, 3 * SECOND, () -> new AutopilotFault.Scale(cluster.size()), 1, 2);
    injectOnce(true, 5 * SECOND, this::listHosts, 1, 2);
    injectRepeatedly(true, randomNanos(10, 40), this::listHosts, 1, 2);
    injectRepeatedly(
        oneIn(2),
        randomNanos(5, 30),
        () -> new AutopilotFault.Scale(random.nextInt(3, cluster.size() + 1)),
        1,
        2);
    injectRepeatedly(
        !oneIn(3), randomNanos(3, 20), () -> new AutopilotFault.WipePod(pickTarget()), 2, 20);
  }

  private Fault listHosts() {
    TreeSet<NodeId> hosts = new TreeSet<>();
    TreeSet<NodeId> missed = new TreeSet<>();
    for (int count = random.nextInt(3, cluster.size() + 1); hosts.size() < count; ) {
      hosts.add(randomNode());
    }
    while (oneIn(4)) {
      missed.add(randomNode());
    }
    return new AutopilotFault.ListHosts(hosts, missed, random.nextLong(1L << 32));
  }

  private void scheduleScenarios() {
    injectRepeatedly(oneIn(12), randomNanos(5, 20), this::figure8, 20, 30);
    injectRepeatedly(oneIn(12), randomNanos(5, 20), this::cacheStorm, 3, 10);
    injectRepeatedly(oneIn(12), randomNanos(5, 20), this::abaStorm, 8, 10);
    injectRepeatedly(oneIn(12), randomNanos(2, 10), this::minimalQuorum, 1, 10);
    injectRepeatedly(oneIn(12), randomNanos(5, 20), this::rejoinStorm, 2, 10);
    injectOnce(oneIn(12), randomNanos(3, 20), this::electionCut, 4, 8);
    injectRepeatedly(oneIn(8), randomNanos(3, 15), this::longTail, 4, 8);
    injectRepeatedly(oneIn(8), randomNanos(3, 15), this::stoodClock, 8, 9);
    injectRepeatedly(oneIn(6), randomNanos(4, 15), this::secondVote, 6, 9);
    injectRepeatedly(oneIn(12), randomNanos(2, 15), this::unanswered, 1, 8);
    injectRepeatedly(oneIn(6), randomNanos(3, 15), this::threeLeaders, 6, 10);
  }

  private long randomNanos(int lowSeconds, int highSeconds) {
    return random.logUniform(lowSeconds * SECOND, highSeconds * SECOND);
  }

  /// If `enabled`, injects faults from the supplier at random intervals that average `meanNanos`.
  /// Each lasts between `minSeconds` and `maxSeconds`.
  void injectRepeatedly(
      boolean enabled,
      long meanNanos,
      Supplier<Fault> fault,
      double minSeconds,
      double maxSeconds) {
    if (enabled) {
      scheduleNext(meanNanos, fault, minSeconds, maxSeconds);
    }
  }

  private void scheduleNext(
      long meanNanos, Supplier<Fault> fault, double minSeconds, double maxSeconds) {
    nemesis.at(
        simulation.now() + random.exponential(meanNanos),
        () -> {
          // Skip a fault that is due during a period without faults. Postponed faults would all hit
          // at once when that period ends.
          if (!cluster.faultFreePhases().faultsSuppressed()) {
            nemesis.inject(fault.get(), randomDurationNanos(minSeconds, maxSeconds));
          }
          scheduleNext(meanNanos, fault, minSeconds, maxSeconds);
        });
  }

  void injectOnce(
      boolean enabled,
      long meanNanos,
      Supplier<Fault> fault,
      double minSeconds,
      double maxSeconds) {
    if (enabled) {
      nemesis.at(
          simulation.now() + random.exponential(meanNanos),
          () ->
              cluster
                  .faultFreePhases()
                  .injectOrDefer(() ->
                      nemesis.inject(fault.get(), randomDurationNanos(minSeconds, maxSeconds))));
    }
  }

  private long randomDurationNanos(double minSeconds, double maxSeconds) {
    return random.logUniform((long) (minSeconds * SECOND), (long) (maxSeconds * SECOND));
  }

  /// Picks the node for a fault to hit. Chooses the leader half of the time, because a uniform
  /// choice would hit it too rarely.
  NodeId pickTarget() {
    int leader = cluster.leaderSlot();
    return leader >= 0 && random.nextBoolean() ? cluster.id(leader) : randomNode();
  }

  private NodeId randomNode() {
    List<SimulatedNode> used =
        cluster.nodes().stream().filter(node -> node.script().isInstalled()).toList();
    return cluster.id(used.get(random.nextInt(used.size())).slot());
  }

  private Fault partition() {
    boolean oneWay = random.nextBoolean();
    boolean outwards = random.nextBoolean();
    int mode = random.nextInt(5);
    NodeId node = pickTarget();
    TreeSet<NodeId> side = new TreeSet<>();
    side.add(node);
    if (mode == 0 && cluster.size() > 2) {
      return new NetworkFault.Bridge(node, new TreeSet<>(List.of(pickTarget())));
    }
    if (mode == 1) {
      addRandomNodes(side, cluster.size());
    } else if (mode == 2) { // Cut off a minority of the nodes, including the target picked above.
      addRandomNodes(side, Math.max(1, (cluster.size() - 1) / 2));
    }
    return new NetworkFault.Partition(side, !oneWay || outwards, !oneWay || !outwards);
  }

  private void addRandomNodes(Set<NodeId> side, int max) {
    for (int slot = 0; slot < cluster.size() && side.size() < max; slot++) {
      if (random.nextBoolean()) {
        side.add(cluster.id(slot));
      }
    }
  }

  private Fault absurdNumber() {
    long[] values = {0, 1L << 62, Long.MAX_VALUE};
    return new NetworkFault.AbsurdNumber(
        pickTarget(),
        random.nextInt(40),
        random.nextInt(12),
        values[random.nextInt(values.length)]);
  }

  private Fault sendsFail() {
    return new NetworkFault.SendsFail(pickTarget(), random.logUniform(10, 1_000) * 1e-3);
  }

  private Fault swizzle() {
    TreeSet<NodeId> side = new TreeSet<>();
    side.add(pickTarget());
    addRandomNodes(side, cluster.size());
    return new NetworkFault.Swizzle(
        side, random.logUniform(50 * MILLI, SECOND), random.nextLong(1L << 32));
  }

  private Fault slowPath() {
    return new NetworkFault.SlowPath(pickTarget(), randomNode(), 5 + random.nextInt(45));
  }

  private Fault crash() {
    NodeId node = pickTarget();
    return random.nextBoolean()
        ? new NodeFault.Crash(node)
        : new NodeFault.CrashInCall(node, 1 + random.nextInt(20), Double.NaN);
  }

  private Fault powerCut() {
    NodeId node = pickTarget();
    return random.nextBoolean()
        ? new NodeFault.PowerCut(node, randomSectorSurvival())
        : new NodeFault.CrashInCall(node, 1 + random.nextInt(20), randomSectorSurvival());
  }

  private Fault doubleCut() {
    return new NodeFault.DoublePowerCut(
        pickTarget(), 1 + random.nextInt(30), randomSectorSurvival());
  }

  private Fault rollingCuts() {
    return new NodeFault.RollingPowerCuts(randomNanos(1, 4), randomSectorSurvival());
  }

  private Fault rollingRestart() {
    return new OperatorFault.RollingRestart(randomNanos(1, 4));
  }

  private double randomSectorSurvival() {
    return random.nextInt(3) / 2.0;
  }

  private Fault pause() {
    return new NodeFault.Pause(pickTarget(), random.logUniform(SECOND / 20, 10 * SECOND));
  }

  private Fault suspend() {
    return new ClockFault.Suspend(pickTarget(), random.logUniform(SECOND, 20 * SECOND));
  }

  private Fault clientPause(int client) {
    return new ClientFault.ClientPause(client, random.logUniform(SECOND / 20, 5 * SECOND));
  }

  private Fault diskStall() {
    return new DiskFault.DiskStall(pickTarget(), random.logUniform(SECOND / 2, 10 * SECOND));
  }

  private Fault figure8() {
    return new StormFault.Figure8(
        4 + random.nextInt(6),
        random.logUniform(200 * MILLI, 2 * SECOND),
        random.nextLong(1L << 32));
  }

  private Fault cacheStorm() {
    return new StormFault.CacheStorm(
        pickTarget(),
        random.logUniform(50 * MILLI, SECOND),
        random.logUniform(200 * MILLI, 3 * SECOND));
  }

  private Fault abaStorm() {
    return new StormFault.AbaStorm(randomNode(), random.logUniform(2 * SECOND, 8 * SECOND));
  }

  private Fault minimalQuorum() {
    return new StormFault.MinimalQuorum(random.nextLong(1L << 32));
  }

  private Fault unanswered() {
    return new StormFault.Unanswered(random.nextBoolean());
  }

  private Fault rejoinStorm() {
    return new StormFault.RejoinStorm(pickTarget(), random.logUniform(100 * MILLI, 2 * SECOND));
  }

  private Fault longTail() {
    return new LeaderStorm.LongTail(
        random.nextBoolean(), random.logUniform(20 * MILLI, 500 * MILLI));
  }

  private Fault stoodClock() {
    return new LeaderStorm.StoodClock(
        randomNanos(2, 8), random.nextBoolean(), random.nextLong(1L << 32));
  }

  private Fault threeLeaders() {
    return new LeaderStorm.ThreeLeaders(
        random.logUniform(20 * MILLI, 500 * MILLI), random.nextLong(1L << 32));
  }

  private Fault secondVote() {
    return new LeaderStorm.SecondVote(
        random.nextLong(2 * SECOND, 5 * SECOND),
        random.logUniform(MILLI, 300 * MILLI),
        random.nextLong(1L << 32));
  }

  private Fault electionCut() {
    return new StormFault.ElectionPowerCut(
        random.logUniform(300 * MILLI, 4 * SECOND), randomSectorSurvival());
  }
}
