package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.checks.model.MemberIncarnations;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import java.time.Duration;
import java.util.List;

/**
 * Checks that a membership change in a fault-free phase succeeds promptly at the first attempt. The
 * change never affects the leader, and is made only in runs that have already requested one.
 */
final class FaultFreeMembershipChecks implements FaultFreeListener {
  private static final List<MembershipChangeKind> KINDS =
      List.of(
          MembershipChangeKind.ADD_LEARNER,
          MembershipChangeKind.PROMOTE,
          MembershipChangeKind.DEMOTE,
          MembershipChangeKind.REMOVE,
          MembershipChangeKind.REMOVE_LEARNER,
          MembershipChangeKind.MOVE,
          MembershipChangeKind.DESCRIBE);

  /** Time to connect to a new node and complete the handshake. */
  private static final long MET_NANOS = 1_500_000_000L;

  /**
   * A change may take as long as three calls: two consecutive entries and a check of the result.
   */
  private static final int CALLS = 3;

  private final Cluster cluster;
  private final Simulation simulation;
  private final FaultFreeCallChecks calls;
  private final Prng random;
  private int phase;

  FaultFreeMembershipChecks(Cluster cluster, FaultFreeCallChecks calls) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.calls = calls;
    this.random = simulation.random("wishes in calm");
  }

  @Override
  public void calmBegins(long now) {
    int mine = ++phase;
    int leader = cluster.leaderSlot();
    MemberIncarnations.Committed read = cluster.operators().read();
    boolean isWhole =
        read != null
            && read.membership().members().stream().noneMatch(cluster.protocol().budget()::isLost);
    if (read == null || !isWhole || !cluster.operators().haveWorked()) {
      return;
    }
    MembershipChangeGenerator draw =
        new MembershipChangeGenerator(cluster, read.membership(), random)
            .without(leader)
            .draw(KINDS.get(random.nextInt(KINDS.size())));
    draw.newcomers().forEach(cluster::restart);
    long heartbeat = cluster.node(leader).settings().heartbeatNanos();
    long most =
        CALLS * (calls.worstNow() + heartbeat) + (draw.newcomers().isEmpty() ? 0 : MET_NANOS);
    OperatorRequest errand = cluster.operators().ask(draw.changes(), Duration.ofNanos(most));
    if (errand != null) {
      simulation.world(
          now + most, leader, "membership change deadline", () -> requireDone(errand, mine, most));
    }
  }

  @Override
  public void calmEnds(long now) {
    phase++;
  }

  private void requireDone(OperatorRequest errand, int mine, long most) {
    if (mine != phase) {
      return;
    }
    if (!(errand.outcome() instanceof Done) || errand.wish().calls() > 1) {
      throw simulation.failure(
          "CALM_WISH_IS_DONE",
          errand.wish()
              + " should succeed at the first attempt, but has outcome "
              + errand.outcome()
              + " after "
              + errand.wish().calls()
              + " attempts and "
              + most / 1e6
              + " ms");
    }
    simulation.marks().hit(MembershipCoverage.WISH_DONE_IN_CALM);
  }
}
