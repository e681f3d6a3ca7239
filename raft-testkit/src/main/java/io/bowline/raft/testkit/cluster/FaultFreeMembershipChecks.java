package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.checks.model.MemberIncarnations;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import java.time.Duration;
import java.util.List;

/**
 * Where operators have worked, one of them asks in calm for something that costs the group no
 * leader: it must be done at the first call, and soon.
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

  /** A newcomer is dialled by then, and has said what it is. */
  private static final long MET_NANOS = 1_500_000_000L;

  /** Two entries, each behind the one before, and a look at what has become of them. */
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
      simulation.world(now + most, leader, "is it done?", () -> requireDone(errand, mine, most));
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
              + " has "
              + errand.outcome()
              + " after "
              + errand.wish().calls()
              + " calls and "
              + most / 1e6
              + " ms");
    }
    simulation.marks().hit(MembershipCoverage.WISH_DONE_IN_CALM);
  }
}
