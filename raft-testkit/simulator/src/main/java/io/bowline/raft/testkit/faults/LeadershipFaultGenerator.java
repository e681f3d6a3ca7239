package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.faults.LeadershipFault.Aim;
import io.bowline.raft.testkit.faults.LeadershipFault.Mishap;
import io.bowline.raft.testkit.faults.LeadershipFault.Vice;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.TreeSet;

/// Generates leadership and lease faults for [FaultGenerator].
final class LeadershipFaultGenerator {
  private static final long SECOND = 1_000_000_000L;

  private final FaultGenerator generator;
  private final Nemesis nemesis;
  private final Cluster cluster;
  private final Prng random;

  LeadershipFaultGenerator(
      FaultGenerator generator, Nemesis nemesis, Cluster cluster, Prng random) {
    this.generator = generator;
    this.nemesis = nemesis;
    this.cluster = cluster;
    this.random = random;
  }

  void begin() {
    boolean hasLeases = cluster.history().readModes().hasLeases();
    generator.injectRepeatedly(
        random.nextInt(3) == 0, random.logUniform(SECOND, 8 * SECOND), this::transfer, 0.3, 4);
    boolean prefers = random.nextInt(6) == 0;
    generator.injectOnce(prefers, 2 * SECOND, this::prefer, 10, 40);
    generator.injectRepeatedly(prefers && random.nextBoolean(), 8 * SECOND, this::prefer, 5, 20);
    generator.injectRepeatedly(
        random.nextInt(6) == 0,
        random.logUniform(SECOND / 2, 8 * SECOND),
        this::falseHint,
        0.01,
        0.02);
    if (hasLeases) {
      generator.injectRepeatedly(
          random.nextInt(3) == 0,
          8 * SECOND,
          () -> new LeadershipFault.StartInPromise(randomInitialMember()),
          4,
          6);
      generator.injectRepeatedly(
          random.nextInt(4) == 0,
          8 * SECOND,
          () -> new LeaderStorm.StoodClock(8 * SECOND, false, random.nextLong(1L << 32)),
          8,
          9);
    } else if (nemesis.allows(FaultArea.DISK) && nemesis.allows(FaultArea.NODE)) {
      Prng draws = random.split("lost lease bound");
      NodeId voter = cluster.id(draws.nextInt(cluster.protocol().bootstrap().initialMemberCount()));
      generator.injectOnce(
          draws.nextInt(6) == 0,
          4 * SECOND,
          () -> new LeadershipFault.LostLeaseBound(voter),
          10,
          15);
    }
  }

  private NodeId randomInitialMember() {
    return cluster.id(random.nextInt(cluster.protocol().bootstrap().initialMemberCount()));
  }

  private <T> T anyOf(T[] all) {
    return all[random.nextInt(all.length)];
  }

  private Fault transfer() {
    Aim aim = random.nextBoolean() ? Aim.VOTER : anyOf(Aim.values());
    return new LeadershipFault.Transfer(
        aim,
        random.nextInt(4) == 0 ? Mishap.NONE : anyOf(Mishap.values()),
        random.nextLong(1L << 32));
  }

  private Fault prefer() {

    return new LeadershipFault.Prefer(
        randomInitialMember(),
        1 + random.nextInt(3),
        anyOf(Vice.values()),
        random.logUniform(SECOND, 6 * SECOND));
  }

  /// Returns a fault that falsely tells nodes that the leader's process has exited. It tells either
  /// a random subset, or all nodes so that they elect a new leader.
  private Fault falseHint() {
    TreeSet<NodeId> recipients = new TreeSet<>();
    boolean toAll = random.nextInt(3) == 0;
    for (int slot = 0; slot < cluster.size(); slot++) {
      if (toAll || random.nextBoolean()) {
        recipients.add(cluster.id(slot));
      }
    }
    return new LeadershipFault.FalseHint(recipients);
  }
}
