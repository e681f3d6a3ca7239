package io.bowline.raft.harness.faultfree;

import static io.bowline.raft.harness.checks.Violations.assertViolation;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftAdmin;
import io.bowline.raft.harness.checks.MembershipViewChecks;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.faults.Fault;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// Tests that the simulator's checks on operator requests and removed nodes can fail. Each test
/// injects a fault without telling the checks, so that its effect looks like a bug in the node.
class OperatorRequestChecksTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final Simulation simulation = new Simulation(1);
  private final ClusterSettings settings = ClusterSettings.faultFree(3, 0);
  private final Cluster cluster = new Cluster(simulation, settings, new Ledger());

  private final int leader;
  private final int other;

  OperatorRequestChecksTest() {
    FaultFreeChecks.install(cluster, settings);
    cluster.start();
    simulation.run(Duration.ofSeconds(4));
    leader = cluster.leaderSlot();
    other = (leader + 1) % 3;
  }

  private OperatorRequest submit(MemberChange change) {
    return Objects.requireNonNull(cluster.operators().submit(List.of(change), SECOND));
  }

  private void assertSucceeds(MemberChange change) {
    OperatorRequest request = submit(change);
    simulation.run(SECOND);
    assertThat(request.outcome()).isInstanceOf(Done.class);
  }

  private MemberChange describe() {
    return new MemberChange.Describe(cluster.id(other), 1, List.of());
  }

  @Test
  void detectsUnansweredMembershipChange() {
    Objects.requireNonNull(cluster.node(leader).life()).pauseUntil(Long.MAX_VALUE / 2);
    submit(describe());

    assertViolation("WISH_ENDS_IN_TIME", () -> simulation.run(Duration.ofSeconds(6)));
  }

  @Test
  void detectsUnansweredLeadershipTransfer() {
    Objects.requireNonNull(cluster.node(leader).life()).pauseUntil(Long.MAX_VALUE / 2);
    cluster.operators().transfers().request(leader, null);

    assertViolation("TRANSFER_ENDS_IN_TIME", () -> simulation.run(Duration.ofSeconds(2)));
  }

  @Test
  void membershipChangeGetsMoreTimeWhileTheLeaderIsPaused() {
    cluster.pause(leader, Duration.ofSeconds(8).toNanos());
    OperatorRequest request = submit(describe());

    simulation.run(Duration.ofSeconds(12));

    assertThat(request.outcome()).isInstanceOf(Done.class);
  }

  @Test
  void detectsMembershipChangeThatStallsWhileNoFaultIsActive() {
    assertSucceeds(describe());
    RaftAdmin admin = Objects.requireNonNull(cluster.node(leader).node()).admin();
    simulation.run(() -> {
      var _ = admin.add(NodeId.of("n9"), "nowhere:1");
    });
    cluster.faultFreePhases().begin();

    assertViolation("CALM_WISH_IS_DONE", () -> simulation.run(Duration.ofSeconds(5)));
  }

  @Test
  void membershipChangeSucceedsWhileNoFaultIsActive() {
    assertSucceeds(describe());
    cluster.faultFreePhases().begin();

    simulation.run(Duration.ofSeconds(3));

    assertThat(simulation.marks().seen()).containsKey(MembershipCoverage.WISH_DONE_IN_CALM.text());
  }

  @Test
  void detectsNodeUnawareOfItsRemoval() {
    List<Integer> members = List.of(leader, (leader + 2) % 3);
    Fault.isolate(cluster.id(other)).strike(cluster);
    assertSucceeds(new MemberChange.Remove(cluster.id(other)));

    assertViolation("REMOVED_IS_TOLD", () -> new MembershipViewChecks(cluster).check(members));
  }

  @Test
  void reachableNodeLearnsOfItsRemoval() {
    assertSucceeds(new MemberChange.Remove(cluster.id(other)));

    new MembershipViewChecks(cluster).check(List.of(leader, (leader + 2) % 3));

    assertThat(simulation.marks().seen()).containsKey(MembershipCoverage.TOLD_OF_REMOVAL.text());
  }
}
