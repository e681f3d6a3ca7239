package io.bowline.raft.harness.faultfree;

import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.FaultFreePhaseListener;
import io.bowline.raft.testkit.cluster.MembershipChangeGenerator;
import io.bowline.raft.testkit.cluster.MembershipChangeKind;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import java.time.Duration;
import java.util.List;

/// Requests a membership change while no faults are injected, and checks that it succeeds promptly
/// at the first attempt. The change never affects the leader. Runs in which no operator has yet
/// requested a membership change are skipped.
final class FaultFreeMembershipChecks implements FaultFreePhaseListener {
  private static final List<MembershipChangeKind> KINDS =
      List.of(
          MembershipChangeKind.ADD_LEARNER,
          MembershipChangeKind.PROMOTE,
          MembershipChangeKind.DEMOTE,
          MembershipChangeKind.REMOVE,
          MembershipChangeKind.REMOVE_LEARNER,
          MembershipChangeKind.MOVE,
          MembershipChangeKind.DESCRIBE);

  /// Time to connect to a new node and complete the handshake.
  private static final long HANDSHAKE_NANOS = 1_500_000_000L;

  /// The time allowed for a membership change, as a multiple of the latency limit of one call. The
  /// change commits two entries in sequence, and its result is then checked.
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
  public void onPhaseStart(long now) {
    int scheduledPhase = ++phase;
    int leader = cluster.leaderSlot();
    ReferenceMembershipHistory.Committed read = cluster.operators().readMembership();
    boolean allIntact =
        read != null
            && read.membership().members().stream()
                .noneMatch(cluster.protocol().corruptionBudget()::isLost);
    if (read == null || !allIntact || !cluster.operators().hasRequestedChange()) {
      return;
    }
    MembershipChangeGenerator draw =
        new MembershipChangeGenerator(cluster, read.membership(), random)
            .without(leader)
            .draw(KINDS.get(random.nextInt(KINDS.size())));
    draw.newcomers().forEach(cluster::restart);
    long heartbeat = cluster.node(leader).settings().heartbeatNanos();
    long limitNanos =
        CALLS * (calls.currentLatencyBound() + heartbeat)
            + (draw.newcomers().isEmpty() ? 0 : HANDSHAKE_NANOS);
    OperatorRequest request =
        cluster.operators().submitValid(draw.changes(), Duration.ofNanos(limitNanos));
    if (request != null) {
      simulation.world(
          now + limitNanos,
          leader,
          "membership change deadline",
          () -> requireDone(request, scheduledPhase, limitNanos));
    }
  }

  @Override
  public void onPhaseEnd(long now) {
    phase++;
  }

  private void requireDone(OperatorRequest request, int scheduledPhase, long limitNanos) {
    if (scheduledPhase != phase) {
      return;
    }
    if (!(request.outcome() instanceof Done) || request.change().calls() > 1) {
      throw simulation.failure(
          "CALM_WISH_IS_DONE",
          request.change()
              + " should succeed at the first attempt, but has outcome "
              + request.outcome()
              + " after "
              + request.change().calls()
              + " attempts and "
              + limitNanos / 1e6
              + " ms");
    }
    simulation.marks().hit(MembershipCoverage.WISH_DONE_IN_CALM);
  }
}
