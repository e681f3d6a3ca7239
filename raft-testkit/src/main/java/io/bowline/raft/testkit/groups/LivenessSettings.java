package io.bowline.raft.testkit.groups;

import io.bowline.raft.RaftConfig;
import io.bowline.raft.testkit.simulation.Prng;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * The fault and the features of one {@link LivenessRun}. Timeouts, pre-vote and check-quorum keep
 * their defaults.
 *
 * @param hosts the number of hosts, each with a voter of every group
 * @param balancer whether there are as many groups as hosts, with balanced leaders, or one group
 * @param sharedLog whether the groups use a host directory instead of their own directories
 * @param removal whether an operator tries to remove a voter during the fault
 */
record LivenessSettings(
    Scenario scenario,
    int hosts,
    boolean balancer,
    boolean sharedLog,
    boolean quiescence,
    boolean leases,
    boolean priorities,
    boolean removal) {
  static final long ELECTION_TIMEOUT_NANOS = RaftConfig.defaults().electionTimeout().toNanos();

  /** The time within which every call must succeed while a healthy majority exists. */
  static final long CALL_BOUND_NANOS = 20 * ELECTION_TIMEOUT_NANOS;

  /** The lasting fault. It affects a minority of the hosts unless its name starts with ALL. */
  enum Scenario {
    HUNG_STATE_MACHINE(4),
    SLOW_STATE_MACHINE(1),
    LARGE_MESSAGE_LOSS(3),
    BANDWIDTH_LIMIT(1),
    FULL_DISK(3),
    STALLED_DISK(1),
    PARTITION(1),
    ALL_EQUALLY_SLOW(1),
    ALL_DISKS_FULL(1),
    ALL_LINKS_SLOW(1);

    /** The relative frequency in a campaign. */
    private final int weight;

    Scenario(int weight) {
      this.weight = weight;
    }

    static Scenario draw(Prng random) {
      List<Scenario> weighted =
          Stream.of(values())
              .flatMap(scenario -> Collections.nCopies(scenario.weight, scenario).stream())
              .toList();
      return weighted.get(random.nextInt(weighted.size()));
    }
  }

  static LivenessSettings draw(Scenario scenario, Prng random) {
    // A fault on all hosts must not move the leadership, so nothing else may move it either.
    boolean leaderMayMove =
        scenario != Scenario.ALL_EQUALLY_SLOW
            && scenario != Scenario.ALL_DISKS_FULL
            && scenario != Scenario.ALL_LINKS_SLOW;
    int hosts = random.nextInt(4) == 0 ? 5 : 3;
    return new LivenessSettings(
        scenario,
        hosts,
        /* balancer= */ leaderMayMove && hosts == 3 && random.nextInt(3) == 0,
        /* sharedLog= */ random.nextBoolean(),
        /* quiescence= */ random.nextBoolean(),
        /* leases= */ random.nextBoolean(),
        /* priorities= */ leaderMayMove && random.nextInt(3) == 0,
        /* removal= */ leaderMayMove && random.nextBoolean());
  }
}
