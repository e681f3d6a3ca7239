package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.faults.LeadershipFault.Aim;
import io.bowline.raft.testkit.faults.LeadershipFault.Mishap;
import io.bowline.raft.testkit.faults.LeadershipFault.Vice;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Prng;
import java.util.TreeSet;

/** Generates leadership and lease faults for {@link FaultGenerator}. */
final class LeadershipFaultGenerator {
  private static final long SECOND = 1_000_000_000L;

  private final FaultGenerator mix;
  private final Nemesis nemesis;
  private final Cluster cluster;
  private final Prng random;

  LeadershipFaultGenerator(FaultGenerator mix, Nemesis nemesis, Cluster cluster, Prng random) {
    this.mix = mix;
    this.nemesis = nemesis;
    this.cluster = cluster;
    this.random = random;
  }

  void begin() {
    boolean hasLeases = cluster.history().modes().hasLeases();
    mix.plague(
        random.nextInt(3) == 0, random.logUniform(SECOND, 8 * SECOND), this::transfer, 0.3, 4);
    boolean prefers = random.nextInt(6) == 0;
    mix.once(prefers, 2 * SECOND, this::prefer, 10, 40);
    mix.plague(prefers && random.nextBoolean(), 8 * SECOND, this::prefer, 5, 20);
    mix.plague(
        random.nextInt(6) == 0,
        random.logUniform(SECOND / 2, 8 * SECOND),
        this::falseHint,
        0.01,
        0.02);
    if (hasLeases) {
      mix.plague(
          random.nextInt(3) == 0,
          8 * SECOND,
          () -> new LeadershipFault.StartInPromise(anyFounder()),
          4,
          6);
      mix.plague(
          random.nextInt(4) == 0,
          8 * SECOND,
          () -> new LeaderStorm.StoodClock(8 * SECOND, false, random.nextLong(1L << 32)),
          8,
          9);
    } else if (nemesis.allows(FaultArea.DISK) && nemesis.allows(FaultArea.NODE)) {
      Prng draws = random.split("lost lease bound");
      NodeId voter = cluster.id(draws.nextInt(cluster.protocol().foundings().founders()));
      mix.once(
          draws.nextInt(6) == 0,
          4 * SECOND,
          () -> new LeadershipFault.LostLeaseBound(voter),
          10,
          15);
    }
  }

  private NodeId anyFounder() {
    return cluster.id(random.nextInt(cluster.protocol().foundings().founders()));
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
        anyFounder(),
        1 + random.nextInt(3),
        anyOf(Vice.values()),
        random.logUniform(SECOND, 6 * SECOND));
  }

  /**
   * Falsely reports the leader's exit to a random subset of nodes, or to all so that they elect a
   * new leader.
   */
  private Fault falseHint() {
    TreeSet<NodeId> told = new TreeSet<>();
    boolean toAll = random.nextInt(3) == 0;
    for (int slot = 0; slot < cluster.size(); slot++) {
      if (toAll || random.nextBoolean()) {
        told.add(cluster.id(slot));
      }
    }
    return new LeadershipFault.FalseHint(told);
  }
}
